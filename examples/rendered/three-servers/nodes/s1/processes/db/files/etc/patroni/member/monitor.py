"""The process beside Patroni. It records the confirmed writes, watches the disk, and keeps the archive whole. Rendered by rancher-gen."""

import contextlib
import ctypes
import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

import archive
import delay
import disk
import fence
import positions
import room
import slots
import store
from node import MARKS, NAME, SETTINGS, Json, MemberError, log, sql, write_record
from positions import Member

ROUND_SECONDS = 2
# It is renewed in each round, unless this member has a leader and does not get closer to it.
KEEPS_UP = MARKS / "keeps-up"
PAGE_BYTES = 8192

OF_LEADER = """select json_build_object(
    'waits', current_setting('synchronous_standby_names') <> '',
    'archives', current_setting('archive_mode') <> 'off',
    'replica', (select json_build_object('name', application_name, 'flushed', flush_lsn - '0/0', 'replayed', replay_lsn - '0/0')
        from pg_stat_replication where sync_state = 'sync' and replay_lsn is not null limit 1))"""


def confirmed_end(own: Member, state: Json) -> tuple[int, list[str]]:
    """Returns the end of the confirmed writes, or 0 if it is not known, and the members that have them."""

    # A flush can end at a page in the middle of a record, which no member could replay.
    def whole(lsn: int) -> int:
        return lsn if lsn % PAGE_BYTES else 0

    replica = state["replica"]
    if replica:
        return max(whole(replica["flushed"]), replica["replayed"]), [NAME, replica["name"]]
    return (0 if state["waits"] else whole(own.lsn)), [NAME]


def next_record(own: Member, state: Json, earlier: Json | None) -> Json | None:
    lsn, holders = confirmed_end(own, state)
    inherited = None
    if earlier:
        if earlier["timeline"] == own.timeline:
            inherited = earlier["inherited"]
            # An idle leader can stay at the end of a page.
            if not lsn and not state["waits"]:
                lsn = earlier["lsn"]
        else:
            inherited = {**earlier, "inherited": None}
        # A new synchronous replica is still catching up.
        if lsn < earlier["lsn"] and own.has(earlier):
            return None
    if not lsn:
        return None
    return {
        "system": own.system,
        "timeline": own.timeline,
        "lsn": lsn,
        "time": int(time.time()),
        "leader": NAME,
        "holders": holders,
        "unarchived": archive.first_unarchived(own),
        "inherited": inherited,
    }


class Recorder:
    def __init__(self, own_disk: disk.Disk) -> None:
        self.disk = own_disk
        # The record that a replica copies as soon as it has its writes.
        self.awaited: Json | None = None
        self.position = (0, 0)
        self.workers: set[int] = set()
        # The timeline on which this member leads with an archive.
        self.archived_timeline: int | None = None

    def round(self) -> None:
        try:
            keys = store.Keys()
        except MemberError:
            KEEPS_UP.touch()
            raise
        own = positions.try_to_ask()
        if own is None:
            self.archived_timeline = None
            if self.is_busy() or keys.leader in (None, NAME):
                KEEPS_UP.touch()
            return
        recorded = positions.newest([keys.record("confirmed")], own.system)
        if own.leads:
            KEEPS_UP.touch()
            self.lead(own, keys, recorded)
        else:
            self.archived_timeline = None
            self.follow(own, keys, recorded)
        archive.remember(keys)

    def is_busy(self) -> bool:
        """True if Patroni is stopped, or the same process has been copying or recovering since the last round."""
        processes = disk.processes_of_patroni()
        earlier = self.workers
        self.workers = {pid for pid, name in processes.items() if name in ("postgres", "pg_basebackup", "pg_rewind")}
        return not processes or bool(self.workers & earlier)

    def lead(self, own: Member, keys: store.Keys, recorded: Json | None) -> None:
        if keys.leader != NAME:
            return
        fence.HAS_FOLLOWED.touch()
        state = json.loads(sql(OF_LEADER, as_replica=True)[0])
        self.archived_timeline = own.timeline if state["archives"] else None
        record = next_record(own, state, recorded)
        if record:
            # In this order, only a disk that has gone back has an earlier record than etcd.
            write_record(positions.RECORD, record)
            store.put_as_leader("confirmed", record)

    def follow(self, own: Member, keys: store.Keys, recorded: Json | None) -> None:
        has_advanced = own.position != self.position
        self.position = own.position
        if has_advanced or own.has(recorded) or keys.leader in (None, NAME):
            KEEPS_UP.touch()
        reached = [record for record in (recorded, self.awaited) if record and own.has(record)]
        if reached or self.awaited is None:
            self.awaited = recorded
        # The record of a leader that lacks confirmed writes must not replace the evidence. A rewind brings the leader's record.
        if reached and reached[0] != own.record and positions.newest([reached[0], own.record], own.system) is reached[0]:
            write_record(positions.RECORD, reached[0])
            fence.HAS_FOLLOWED.touch()
        if keys.synchronous_replica == NAME and self.disk.works():
            store.put("working-disk", NAME, seconds=10)


class Archivist:
    """Has the archive examined after each event that can leave a gap."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.examined_timeline: int | None = None

    def round(self) -> None:
        timeline = self.recorder.archived_timeline
        if timeline is None or (timeline == self.examined_timeline and not archive.needs_examination()):
            return
        self.examined_timeline = None
        # Another process can run with a lower priority, and has its own memory.
        if subprocess.run([sys.executable, "-B", Path(__file__).parent, "examine"], check=False).returncode == 0:
            self.examined_timeline = timeline
        time.sleep(20)


def repeat(seconds: float, work: Callable[[], None]) -> None:
    last_problem = ""
    while True:
        problem = ""
        try:
            work()
        except (MemberError, OSError) as error:
            problem = str(error)
        if problem and problem != last_problem:
            log(problem)
        last_problem = problem
        time.sleep(ROUND_SECONDS if problem else seconds)


def run_forever() -> None:
    own_disk = disk.Disk()
    recorder = Recorder(own_disk)
    KEEPS_UP.touch()
    tasks: list[tuple[float, Callable[[], None]]] = [
        (1, own_disk.probe),
        (1, own_disk.judge),
        (ROUND_SECONDS, recorder.round),
        (1, fence.hasten_shutdown),
        (30, slots.release_log_of_former_members),
        (10, slots.fetch_log_of_consumers),
    ]
    if len(SETTINGS["voters"]) == 1:
        tasks.append((3600, store.follow_new_address))
    if SETTINGS["archive"]:
        tasks.append((ROUND_SECONDS, Archivist(recorder).round))
        tasks.append((ROUND_SECONDS, delay.Timekeeper().round))
        tasks.append((0.2, room.protect_reserve))
    # A hung disk could not bring back a page that the kernel has dropped. 1 is MCL_CURRENT of mlockall(2).
    with contextlib.suppress(OSError):
        ctypes.CDLL(None).mlockall(1)
    # Each task has a thread, because any of them can wait for the disk.
    threads = [threading.Thread(target=repeat, args=task, daemon=True) for task in tasks]
    for thread in threads:
        thread.start()
    while all(thread.is_alive() for thread in threads):
        time.sleep(1)
    raise MemberError("a task of the monitor has ended")
