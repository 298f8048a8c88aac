"""Sends the log to the storage, and keeps the archive usable. Rendered by rancher-gen.

An archive has one history. So a restore or an accepted loss begins a new one, and the earlier ones stay until they expire.
"""

import contextlib
import fcntl
import functools
import os
import re
import secrets
import signal
import subprocess
import time
from pathlib import Path

import positions
import spans
import store
from node import COMMAND, DATA, MARKS, MEBIBYTE, PLAIN_VARIABLES, SERVICE, Json, MemberError, age_of, free_bytes, is_copy_of_machine, log, read_record, server_state, sql, wait_for, write_record
from positions import Member
from repository import ARCHIVE, Repository, open_repository

# This copy of the key `archive` works without etcd. It has the `name`, the `former` archives, the `spans`, the labels of
# the base `backups`, and the time at which some have `vanished`. `is-closed` is set when etcd has lost the key.
RECORD = DATA / "rancher-gen.archive"
STATUS = DATA / "pg_wal/archive_status"

# It has an empty file ARCHIVE.SEGMENT for each segment that the storage has confirmed, until the monitor has counted it.
RECEIPTS = MARKS / "receipts"
# PostgreSQL has got rid of a segment that has no receipt.
MAY_HAVE_GAP = MARKS / "may-have-gap"
# It has the `last` segment that is dropped.
DROPPED = MARKS / "dropped"
# These exist from the first failure until the next success.
PUSH_FAILS, EXAMINATION_FAILS = MARKS / "push-fails", MARKS / "examination-fails"
# It exists until the next base backup succeeds.
ENDS_IDLE_CONNECTIONS = MARKS / "ends-idle-connections"

# It has the `timeline` and the `lsn` from which this member has led after a boot, until they are compared with the storage.
MAY_HAVE_FORKED = MARKS / "may-have-forked"

# It stays if a base backup has not closed the gap. Constant repetitions would fill the storage.
WAS_IN_VAIN = MARKS / "backup-was-in-vain"
REPETITION_SECONDS = 600

MOST_WAITING_BYTES = 4096 * MEBIBYTE
PUSH_SECONDS, SHUTDOWN_SECONDS = 120, 5
FULL_BACKUP_DAYS = 7
SECONDS_OF_A_DAY = 86400
# pgBackRest has another file under this name, so the storage has another history.
DUPLICATE = 45
# The errors of libssh2 for a connection that the server has closed: of sending, of a disconnect, and of receiving.
CLOSED_CONNECTION = re.compile(r"libssh2 err\w* \[-(7|13|43)\]")
# The text of an alert must not quote pgBackRest.
IDLE_CONNECTIONS = (
    f"the storage has closed a connection during a base backup of {SERVICE}, as an SFTP server does that limits idle connections. "
    "Without base backups no log expires, so the storage fills up. Set ClientAliveInterval 0 there, or use a bucket"
)

# The commit does not wait for a replica.
COMMIT = ("set synchronous_commit = local", "select pg_current_xact_id()")
# If another switch has come first, the result is the start of the next segment.
SWITCH = "select pg_walfile_name(pg_switch_wal() - 1)"


def waiting_files() -> list[str]:
    return sorted(path.stem for path in STATUS.glob("*.ready"))


def waiting_segments() -> list[str]:
    return [name for name in waiting_files() if spans.SEGMENT.fullmatch(name)]


def first_unarchived(leader: Member) -> str:
    return min(waiting_segments(), default=spans.segment_name(leader.timeline, leader.lsn // spans.SEGMENT_BYTES))


def is_sent(name: str) -> bool:
    """True if PostgreSQL no longer keeps this file for the archive. Only a receipt shows that the storage has it."""
    return not (STATUS / f"{name}.ready").exists()


def receipts(archive: str) -> set[str]:
    return {path.suffix[1:] for path in RECEIPTS.glob(f"{archive}.*")}


def remove_receipts(up_to: str) -> None:
    for path in RECEIPTS.glob("*"):
        if path.suffix[1:] <= up_to:
            path.unlink()


def end_of_open_span(record: Json | None) -> str | None:
    """Returns its last segment at the last examination."""
    return next((span.get("last") for span in record["spans"] if span["is-open"]), None) if record else None


def open_record() -> Json | None:
    record = read_record(RECORD)
    return record if ARCHIVE and record and not record.get("is-closed") else None


def remember(keys: store.Keys) -> None:
    present = read_record(RECORD)
    # An archive can have begun since these keys were read.
    if present != keys.record("archive"):
        keys = store.Keys()
    wanted = keys.record("archive") or (present and {**present, "is-closed": True})
    if wanted and wanted != present:
        write_record(RECORD, wanted)


def take_over(keys: store.Keys) -> None:
    """A replica takes each segment for archived. The last leader may not have got that far."""
    remember(keys)
    confirmed = keys.record("confirmed")
    if not open_record() or not confirmed:
        return
    for path in STATUS.glob("*.done"):
        if spans.SEGMENT.fullmatch(path.stem) and path.stem >= confirmed["unarchived"]:
            path.rename(path.with_suffix(".ready"))


def configure_rewind() -> None:
    """Lets pg_rewind fetch the log since the last common checkpoint, which the shutdown of a deposed leader can remove.

    The segments that end early for the archive use up `wal_keep_size` within minutes, even with few writes.
    PostgreSQL itself gets no such command, because a storage that hangs would then hold up the replicas.
    """
    record = open_record()
    command = f"{COMMAND} pgbackrest archive-get --stanza={record['name']} %f %p" if record else "false"
    (MARKS / "rewind.conf").write_text(f"include '{DATA}/postgresql.conf'\nrestore_command = '{command}'\n", encoding="utf-8")


def doubt_history(timeline: int, lsn: int) -> None:
    """A disk from a snapshot, or a copy of it, must not add its history to an archive that has gone on without it."""
    if open_record() and not MAY_HAVE_FORKED.exists():
        write_record(MAY_HAVE_FORKED, {"timeline": timeline, "lsn": lsn})


def is_dropped(name: str) -> bool:
    """Gives up all waiting log at the limit, or before it takes more room than the disk has left."""
    dropped = read_record(DROPPED)
    if dropped and name <= dropped["last"]:
        return True
    waiting = waiting_segments()
    if len(waiting) < 2 or len(waiting) * spans.SEGMENT_BYTES <= min(MOST_WAITING_BYTES, free_bytes()):
        return False
    write_record(DROPPED, {"last": waiting_files()[-1]})
    log(f"{len(waiting)} segments cannot be archived in time, and are dropped. A new base backup follows when the storage works")
    return True


def server_is_ready() -> bool:
    return server_state() == "ready"


def push(path: str) -> None:
    """PostgreSQL runs this for each file, and waits for it before it stops."""
    if is_dropped(Path(path).name):
        return
    wait_for("the examination of the archive", PUSH_SECONDS, lambda: not MAY_HAVE_FORKED.exists() or not server_is_ready())
    if MAY_HAVE_FORKED.exists():
        raise MemberError("the archive is not examined yet, and the server does not wait for that")
    record = open_record()
    # Log before the first base backup is of no use.
    if record is None:
        return
    if not server_is_ready() and PUSH_FAILS.exists():
        raise MemberError("the storage fails, and the server does not wait for it")
    try:
        with open_repository() as repository:
            send(repository, record["name"], path)
    except MemberError:
        if not PUSH_FAILS.exists():
            PUSH_FAILS.touch()
        raise


def send(repository: Repository, archive: str, path: str) -> None:
    command = ["pgbackrest", "archive-push", f"--stanza={archive}", path]
    deadline = time.monotonic() + PUSH_SECONDS
    with subprocess.Popen(command, env={**PLAIN_VARIABLES, **repository.variables}) as process:
        try:
            while time.monotonic() < deadline:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    if process.wait(timeout=1) == DUPLICATE:
                        doubt_history(timeline=0, lsn=0)
                    if process.returncode != 0:
                        raise MemberError(f"{path} cannot be archived")
                    PUSH_FAILS.unlink(missing_ok=True)
                    if spans.SEGMENT.fullmatch(Path(path).name):
                        RECEIPTS.mkdir(exist_ok=True)
                        (RECEIPTS / f"{archive}.{Path(path).name}").touch()
                    return
                if is_dropped(Path(path).name):
                    return
                if not server_is_ready():
                    deadline = min(deadline, time.monotonic() + SHUTDOWN_SECONDS)
        finally:
            process.send_signal(signal.SIGKILL)
    raise MemberError(f"the storage has not taken {path} in time")


def commit() -> str:
    """Writes a transaction into the log, and returns its id."""
    return sql(*COMMIT)[0]


def flush() -> None:
    """Returns when the archive has all writes so far, and a later transaction at which a recovery can stop."""
    _, last = sql(*COMMIT, SWITCH)
    # A backlog of any length may drain, as long as it moves.
    for name in waiting_segments():
        if name <= last:
            wait_for("the archive", PUSH_SECONDS, functools.partial(is_sent, name))


def needs_examination() -> bool:
    dropped = read_record(DROPPED)
    if dropped and not MAY_HAVE_FORKED.exists():
        return all(name > dropped["last"] for name in waiting_files())
    return any(mark.exists() for mark in (PUSH_FAILS, EXAMINATION_FAILS, MAY_HAVE_FORKED, MAY_HAVE_GAP)) or open_record() is None


def all_spans(repository: Repository, archives: dict[str, list[Json]]) -> list[spans.Span]:
    own, record = positions.try_to_ask(), open_record()
    found = []
    for name, backups in archives.items():
        is_written = own is not None and own.leads and record is not None and record["name"] == name
        unarchived = spans.start_of_backlog(waiting_segments(), own.lsn) if own and is_written else None
        found += spans.find(repository, name, backups, unarchived)
    return sorted(found, key=lambda span: span.start)


def own_names(record: Json | None) -> list[str]:
    return [record["name"], *record["former"]] if record else []


def save(record: Json) -> None:
    store.put_as_leader("archive", record)
    write_record(RECORD, record)


def begin(repository: Repository, earlier: Json | None) -> Json:
    name = f"{time.strftime('%Y%m%d-%H%M', time.gmtime())}-{secrets.token_hex(2)}"
    repository.call("stanza-create", f"--stanza={name}")
    record: Json = {"name": name, "former": own_names(earlier), "spans": [], "backups": {}, "vanished": (earlier or {}).get("vanished")}
    save(record)
    return record


def back_up(repository: Repository, archive: str, backups: list[Json]) -> None:
    days = min(FULL_BACKUP_DAYS, ARCHIVE["keep-days"])
    # The margin keeps a daily schedule from slipping by a day.
    oldest = time.time() - days * SECONDS_OF_A_DAY + 3600
    has_recent_full = any(backup["type"] == "full" and backup["timestamp"]["start"] > oldest for backup in backups)
    # The first connection of pgBackRest is idle while a second one copies. It saves the manifest at most after each hundredth.
    options = [f"--stanza={archive}", f"--type={'diff' if has_recent_full else 'full'}", "--manifest-save-threshold=1MiB"]
    try:
        repository.call("backup", *options, seconds=None)
    except MemberError as error:
        if not CLOSED_CONNECTION.search(str(error)):
            raise
        # A storage that is down fails here too.
        repository.files("")
        ENDS_IDLE_CONNECTIONS.touch()
        raise MemberError(f"{error}\n{IDLE_CONNECTIONS}") from error
    ENDS_IDLE_CONNECTIONS.unlink(missing_ok=True)
    log(f"a base backup of {SERVICE} is in its archive {archive}")


def expire_former(repository: Repository, record: Json, found: list[spans.Span]) -> None:
    oldest = time.time() - ARCHIVE["keep-days"] * SECONDS_OF_A_DAY
    for name in record["former"]:
        ends = [span.end for span in found if span.archive == name]
        if ends and max(ends) < oldest:
            repository.call("stop", f"--stanza={name}")
            repository.call("stanza-delete", f"--stanza={name}", "--force", seconds=None)
        elif ends:
            repository.call("expire", f"--stanza={name}", seconds=None)


def bring_up_to_date(repository: Repository, is_scheduled: bool) -> None:
    keys = store.Keys()
    remember(keys)
    record, archives = keys.record("archive"), repository.archives()
    vanished = None
    if record:
        oldest = time.time() - ARCHIVE["keep-days"] * SECONDS_OF_A_DAY
        stored = {backup["label"] for backup in archives.get(record["name"], [])}
        if any(label not in stored and made > oldest for label, made in record["backups"].items()):
            vanished = record["vanished"] = int(time.time())
            log(f"warning: base backups of {SERVICE} have vanished from the storage")
    fork = read_record(MAY_HAVE_FORKED)
    if fork and is_copy_of_machine():
        # The earlier archives belong to the original.
        record = begin(repository, None)
    # A new archive leaves the folder of the deleted files alone, so that they can come back.
    elif record is None or vanished or record["name"] not in archives:
        record = begin(repository, record or read_record(RECORD))
    elif fork and spans.goes_beyond(repository.files(f"archive/{record['name']}"), fork["timeline"], fork["lsn"]):
        log(f"warning: the archive {record['name']} has later writes than this member, as after a reset to a snapshot. `restore --at` reaches them")
        record = begin(repository, record)
    if fork:
        MAY_HAVE_FORKED.unlink()
    name = record["name"]
    # A recovery needs this file, which can have been dropped, or be older than the archive.
    newest_history = max(DATA.glob("pg_wal/*.history"), default=None)
    if newest_history:
        repository.call("archive-push", f"--stanza={name}", str(newest_history))

    def own_spans() -> list[spans.Span]:
        return all_spans(repository, {known: archives[known] for known in own_names(record) if known in archives})

    found = own_spans()
    # A base backup can take hours, or fail. Meanwhile, `status` must not name times that are gone.
    record["spans"] = [span.as_json() for span in found]
    save(record)
    age_of_failure = age_of(WAS_IN_VAIN)
    may_repeat = age_of_failure is None or age_of_failure > REPETITION_SECONDS
    if is_scheduled or (may_repeat and not any(span.is_open for span in found)):
        back_up(repository, name, archives.get(name, []))
        WAS_IN_VAIN.touch()
        # The backup is usable from the next full second, so the storage needs the writes until then.
        time.sleep(1)
        flush()
        expire_former(repository, record, found)
        archives = repository.archives()
        found = own_spans()
    if not any(span.is_open for span in found):
        raise MemberError("the archive lacks log since its last base backup")
    WAS_IN_VAIN.unlink(missing_ok=True)
    record["former"] = [former for former in record["former"] if former in archives]
    record["backups"] = {backup["label"]: backup["timestamp"]["stop"] for backup in archives[name]}
    record["spans"] = [span.as_json() for span in found]
    save(record)


def forget_vanished() -> None:
    record = store.Keys().record("archive")
    if record and record["vanished"]:
        save({**record, "vanished": None})


def examine(is_scheduled: bool) -> None:
    """Runs on the leader. It makes a base backup if one is due, or if the log since the last one has a gap."""
    os.nice(10)
    with (MARKS / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        dropped = read_record(DROPPED)
        try:
            with open_repository() as repository:
                bring_up_to_date(repository, is_scheduled)
        except MemberError as error:
            if not EXAMINATION_FAILS.exists():
                EXAMINATION_FAILS.touch()
            # A bucket gives no reason for a signature with another region.
            if "region" in ARCHIVE and re.search(r"failed with (301|400) ", str(error)):
                raise MemberError(f"{error}\nIf the bucket is not in {ARCHIVE['region']}, name its `region` under `backups`") from error
            raise
        EXAMINATION_FAILS.unlink(missing_ok=True)
        MAY_HAVE_GAP.unlink(missing_ok=True)
        if dropped and dropped == read_record(DROPPED) and all(name > dropped["last"] for name in waiting_files()):
            DROPPED.unlink()
