"""Prints the state of this member for install.sh. Rendered by rancher-gen.

A line is one of these, with tabs between the fields:

    state JSON
    problem KIND TEXT
    advice KIND PURPOSE COMMAND EFFECT
    operator-advice KIND PURPOSE WORDS-FOR-RANCHER-GEN EFFECT
    predecessor NAME [FAULT OF ITS DISK]
"""

import json
import time

import archive
import delay
import disk
import fence
import monitor
import positions
import room
import store
from node import COMMAND, DATA, NAME, SERVICE, SETTINGS, Json, MemberError, age_of, free_bytes, run, sql, time_in_words
from positions import Member
from repository import ARCHIVE

# A query on a replica can delay its replay for half of this time.
STALLED_SECONDS = 60
FAILING_SECONDS = 60
VANISHED_SECONDS = 7 * archive.SECONDS_OF_A_DAY


def line(*fields: str) -> None:
    print(*fields, sep="\t")


def is_older(path_age: float | None, seconds: float) -> bool:
    return path_age is not None and path_age > seconds


def monitor_runs() -> bool:
    try:
        run(["systemctl", "is-active", "--quiet", "rancher-gen-database.service"])
    except MemberError:
        return False
    return True


def report_later_writes(record: Json) -> None:
    until = time_in_words(record["time"])
    line("problem", "member", f"{SERVICE} has confirmed writes here, until {until}, that its leader lacks. This member keeps them, and does not replicate")
    for database in SETTINGS["databases"]:
        line("advice", "member", "To save them, run there", f"{COMMAND} dump {database} >{database}.sql", "looks")
    line("operator-advice", "member", "To set those writes aside, and copy the data of the leader", "deploy --accept lost-writes", "discards")


def keeps_later_writes(keys: store.Keys, record: Json) -> bool:
    """Without an answer of the leader, `report_stalled` advises no new copy either."""
    try:
        return fence.leader_lacks(keys, record)
    except MemberError:
        return False


def report_stalled(own: Member | None, leader: str) -> bool:
    """Returns true if a new copy would repair it."""
    if own and sql("select pg_is_wal_replay_paused() or current_setting('recovery_min_apply_delay') <> '0'") == ["t"]:
        line("problem", "member", f"the replay of {SERVICE} is paused or delayed, so this member falls behind")
        line("advice", "member", "To resume it, run there", f"runuser -u postgres -- psql -p {SETTINGS['port']} -c 'select pg_wal_replay_resume()'", "repairs")
        return False
    # The network or the disk can be the cause, and then a new copy would fail too.
    if leader not in SETTINGS["members"] or positions.try_to_ask(leader) is None:
        return False
    size = int(run(["du", "--summarize", "--bytes", "--exclude=pg_wal", DATA]).split()[0])
    if free_bytes() < size + room.RESERVE_BYTES:
        line("problem", "member", f"{SERVICE} cannot follow its leader, and the disk has no room for a new copy beside {DATA}")
        return False
    line("problem", "member", f"{SERVICE} cannot follow its leader, as after a long absence or a reset to a snapshot")
    line("operator-advice", "member", "To set its data aside, and copy the data of the leader", "deploy", "repairs")
    return True


def report_predecessor(own: Member, keys: store.Keys, recorded: Json | None) -> None:
    before = recorded if recorded is None or recorded["timeline"] != own.timeline else recorded["inherited"]
    if before is None:
        return
    yielded = keys.record("yielded")
    if yielded and yielded["name"] == before["leader"] and yielded["time"] >= before["time"]:
        line("predecessor", before["leader"], yielded["cause"])
    else:
        line("predecessor", before["leader"])


def report_delay(seconds: int, has_open_span: bool) -> None:
    fails = any(is_older(age_of(mark), FAILING_SECONDS) for mark in (archive.PUSH_FAILS, archive.EXAMINATION_FAILS))
    problems = []
    if seconds > delay.MOST_SECONDS:
        problems.append(f"the archive of {SERVICE} lacks the writes of the last {seconds} s")
    if archive.ENDS_IDLE_CONNECTIONS.exists():
        problems.append(archive.IDLE_CONNECTIONS)
    elif fails:
        consequence = "Its waiting log was dropped, so the archive has a gap" if archive.DROPPED.exists() else "Its log waits on this node"
        problems += [f"the storage does not take the archive of {SERVICE}", consequence]
    elif problems and not has_open_span:
        problems.append("It needs a base backup, which starts by itself")
    elif problems and archive.waiting_segments():
        problems.append("Its log waits on this node")
    if problems:
        line("problem", "archive", ". ".join([problems[0], *(text[0].upper() + text[1:] for text in problems[1:])]))
    # In the other cases, a base backup would only compete with the upload.
    if fails or archive.ENDS_IDLE_CONNECTIONS.exists():
        line("operator-advice", "archive", "To see why, and to make a base backup", f"run backup-{SERVICE}", "repairs")


def report_archive(keys: store.Keys) -> Json:
    """Returns the spans with the times that the storage has confirmed, and the seconds of writes that it can lack."""
    record, progress = keys.record("archive"), keys.record("archived")
    seconds = max(0, int(time.time() - progress["complete-until"])) if progress else None
    report_delay(seconds or 0, archive.end_of_open_span(record) is not None)
    if record is None:
        return {}
    if record["vanished"] and time.time() - record["vanished"] < VANISHED_SECONDS:
        line("problem", "vanished-archive", f"base backups of {SERVICE} have vanished from the storage before {time_in_words(record['vanished'])}")
    for span in record["spans"]:
        if not span["is-open"]:
            continue
        span["is-open"] = False
        if progress and seconds is not None and progress["archive"] == record["name"]:
            span["end"] = max(span["end"], progress["end"])
            span["is-open"] = progress["end"] > 0 and seconds <= delay.MOST_SECONDS
    return {"spans": record["spans"], "archive-delay": seconds}


def print_all() -> None:
    own, record = positions.try_to_ask(), positions.own_record()
    try:
        keys = store.Keys()
    except MemberError:
        keys = None
    system = own.system if own else (record or {}).get("system", "")
    recorded = positions.newest([keys.record("confirmed") if keys else None], system)
    state: Json = {"leads": bool(own and own.leads), "runs": own is not None, "confirmed": positions.newest([recorded, record], system)}
    if own:
        state["timelines"] = [*own.forks.items(), own.position]
    elif record:
        state["timelines"] = [positions.position_of(record)]

    waiting_rewind = age_of(fence.KEEPS_LATER_WRITES)
    if disk.HAS_YIELDED.exists():
        cause = disk.HAS_YIELDED.read_text(encoding="utf-8")
        line("problem", "member", f"{SERVICE} has given up the lead, because the disk {cause}. It returns as a replica when the disk works")
    elif record and waiting_rewind is not None and waiting_rewind < 30:
        state["keeps-later-writes"] = True
        report_later_writes(record)
    elif not monitor_runs():
        if own:
            line("problem", "member", f"the monitor of {SERVICE} is stopped, so a snapshot or a failed disk can go unnoticed")
            line("advice", "member", "To start it, run there", "systemctl start rancher-gen-database", "repairs")
    elif keys and keys.leader and is_older(age_of(monitor.KEEPS_UP), STALLED_SECONDS):
        if record and keeps_later_writes(keys, record):
            state["keeps-later-writes"] = True
            report_later_writes(record)
        else:
            state["needs-copy"] = report_stalled(own, keys.leader)

    if own and own.leads and keys:
        report_predecessor(own, keys, recorded)
        if ARCHIVE:
            state.update(report_archive(keys))
    if room.COPY.exists():
        line("problem", "database-copy", f"a copy of {SERVICE} takes room in {room.COPY}. To remove it, run on {NAME}: {COMMAND} remove-copy")
    line("state", json.dumps(state))
