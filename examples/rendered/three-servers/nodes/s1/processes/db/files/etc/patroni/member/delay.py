"""Limits and measures the time for which the storage lacks a write. Rendered by rancher-gen.

`archive_timeout` cannot do that: it starts anew at a promotion, and PostgreSQL ignores it for minutes after a crash.
"""

import time
from dataclasses import dataclass

import archive
import positions
import spans
import store
from node import Json, sql
from positions import Member

# The rest of `MOST_SECONDS` is for the upload.
SWITCH_SECONDS = 30
MOST_SECONDS = 60

# A snapshot changes with each transaction that writes. The position in the log also changes on an idle server.
OF_LEADER = "select pg_current_snapshot() where not pg_is_in_recovery() and current_setting('archive_mode') <> 'off'"


@dataclass
class Switch:
    """The end of a segment, with a transaction of the monitor at which a recovery can stop."""

    timeline: int
    segment: str
    time: float
    snapshot: str
    # The last moment without a later write, by the clock and by `time.monotonic`.
    complete_until: float
    quiet_since: float


def switch(timeline: int) -> Switch:
    start, quiet_since = time.time(), time.monotonic()
    _, snapshot, segment = sql(*archive.COMMIT, "select pg_current_snapshot()", archive.SWITCH, as_replica=True)
    return Switch(timeline, segment, start, snapshot, complete_until=start, quiet_since=quiet_since)


def last_stored(own: Member, known: str, stored: set[str]) -> str:
    """Follows the log from a segment that the storage has, for as long as it has the next one."""
    # The segment in which a timeline ends counts only on the next one.
    fork = own.forks.get(spans.timeline_of(known))
    number = spans.number_of(known) + 1
    if fork is not None:
        number = min(number, fork // spans.SEGMENT_BYTES)
    while spans.name_on_path(number, own.timeline, own.forks) in stored:
        number += 1
    return spans.name_on_path(number - 1, own.timeline, own.forks)


def next_progress(own: Member, last_switch: Switch, record: Json | None, earlier: Json | None, stored: set[str]) -> Json:
    """Returns the key `archived`, which a new leader inherits.

    The storage has the log of `archive` without a gap up to the segment `last`, and can return to the time `end`.
    It lacks no write from before `complete-until`.
    """
    progress = earlier or {"archive": None, "complete-until": last_switch.time}
    known = archive.end_of_open_span(record)
    if record is None or known is None:
        return progress
    if progress["archive"] != record["name"]:
        progress = {**progress, "archive": record["name"], "last": known, "end": 0}
    progress = {**progress, "last": last_stored(own, max(known, progress["last"]), stored)}
    if progress["last"] >= last_switch.segment:
        progress.update({"end": int(last_switch.time), "complete-until": last_switch.complete_until})
    return progress


class Timekeeper:
    def __init__(self) -> None:
        self.last_switch: Switch | None = None

    def round(self) -> None:
        own = positions.try_to_ask()
        if own is None or not own.leads:
            return
        now = time.time()
        snapshots = sql(OF_LEADER, as_replica=True)
        if not snapshots:
            return
        # The open segment can have writes of a former leader, or from before the start of this program.
        if self.last_switch is None or self.last_switch.timeline != own.timeline:
            self.last_switch = switch(own.timeline)
            return
        last_switch = self.last_switch
        if snapshots == [last_switch.snapshot]:
            last_switch.complete_until, last_switch.quiet_since = now, time.monotonic()
        # While a segment waits, another one would only fill the disk.
        is_sent = archive.is_sent(last_switch.segment)
        if is_sent and time.monotonic() - last_switch.quiet_since >= SWITCH_SECONDS:
            self.last_switch = switch(own.timeline)
        # This comes last, so that the log also leaves while etcd fails.
        publish(own, last_switch, is_sent)


def publish(own: Member, last_switch: Switch, is_sent: bool) -> None:
    keys = store.Keys()
    record, earlier = keys.record("archive"), keys.record("archived")
    stored = archive.receipts(record["name"]) if record else set()
    progress = next_progress(own, last_switch, record, earlier, stored)
    if progress != earlier:
        store.put_as_leader("archived", progress)
    if archive.end_of_open_span(record) is None:
        return
    archive.remove_receipts(up_to=progress["last"])
    if is_sent and progress["last"] < last_switch.segment:
        archive.MAY_HAVE_GAP.touch()
