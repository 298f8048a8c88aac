"""Builds a copy of the database at a point in time, and gives it to this member. Rendered by rancher-gen.

A restore, a copy beside the database and the weekly check build the same copy. Present data is set aside, and never deleted.
"""

import contextlib
import os
import time
from datetime import UTC, datetime
from pathlib import Path

import archive
import positions
import room
import spans
import standalone
import store
from node import COMMAND, DATA, NAME, PORT, PROGRAMS, SERVICE, SETTINGS, MemberError, log, read_record, run, sql, time_in_words, write_record
from repository import ARCHIVE, Repository, open_repository
from room import CHECKED, COPY, STAGED

MOST_PROCESSES = 4

# PostgreSQL takes each exit code up to 125 for the end of the archive. pgBackRest means that only by 1.
RESTORE_COMMAND = (
    "for pause in 1 2 4 8 15 30 0; do pgbackrest --stanza={archive} --pg1-path={data} archive-get %f %p; "
    "code=$?; [ $code -le 1 ] && exit $code; sleep $pause; done; exit 126"
)

# A copy archives nothing, and starts no work of its own that could reach another system.
ISOLATION = {
    "archive_mode": "off",
    "synchronous_standby_names": "",
    "max_logical_replication_workers": 0,
    "cron.launch_active_jobs": "off",
    "timescaledb.max_background_workers": 0,
    "logging_collector": "off",
    "shared_buffers": "128MB",
    "huge_pages": "off",
    # Otherwise each limit of the server would have to be as high as it ever was.
    "hot_standby": "off",
}


def start(folder: Path, variables: dict[str, str] | None = None, **settings: str) -> None:
    """Returns when the server accepts connections."""
    places = {"unix_socket_directories": folder, "ident_file": folder / "data/pg_ident.conf"}
    options = standalone.prepare_options(folder / "pg_hba.conf", {**ISOLATION, **places, **settings})
    with contextlib.suppress(MemberError):
        standalone.control(folder, "start", f"--log={folder / 'log'}", options, variables=variables)
    while standalone.is_running(folder):
        with contextlib.suppress(MemberError):
            sql("select", host=str(folder))
            return
        time.sleep(0.5)
    last_lines = (folder / "log").read_text(encoding="utf-8", errors="replace").splitlines()[-8:]
    raise MemberError("\n    ".join([f"the copy of {SERVICE} has stopped:", *last_lines]))


def prepare(folder: Path, size: int) -> None:
    folder.parent.mkdir(exist_ok=True)
    room.remove(folder)
    room.expect(size)
    folder.mkdir(mode=0o700)


def is_written_here(name: str) -> bool:
    own, record = positions.try_to_ask(), archive.open_record()
    return own is not None and own.leads and record is not None and record["name"] == name


def choose_span(found: list[spans.Span], target: float | None) -> spans.Span:
    for span in reversed(found):
        if target is None or span.start <= target <= span.end:
            return span
    reach = "; ".join(f"{time_in_words(span.start)} to {time_in_words(span.end)}" for span in found)
    raise MemberError(f"the archive cannot return to that time. It has: {reach or 'no base backup with its log'}")


def count_files(folder: Path) -> int:
    return sum(len(files) for _, _, files in os.walk(folder))


def unpack(repository: Repository, folder: Path, options: list[str]) -> None:
    """Goes on with new connections for as long as those bring more files.

    A connection to an SFTP server can open about 1,000 files, and pgBackRest before 2.60 closes none that it restores.
    """
    processes = min(MOST_PROCESSES, os.cpu_count() or 1)
    # A retry of pgBackRest uses the exhausted connection again.
    retries = 0 if "user" in ARCHIVE else 2
    words = ["restore", *options, f"--pg1-path={folder / 'data'}", f"--process-max={processes}", f"--job-retry={retries}"]
    restored = 0
    while True:
        try:
            repository.call(*words, *(["--delta"] if restored else []), seconds=None)
            return
        except MemberError:
            room.expect_no_eviction(folder)
            earlier, restored = restored, count_files(folder)
            if restored <= earlier:
                raise


def recover(folder: Path, name: str, target: float | None) -> None:
    """Leaves a running copy with all transactions up to a time, or up to the end of the archive."""
    if is_written_here(name):
        archive.flush()
    with open_repository() as repository:
        span = choose_span(spans.find(repository, name, repository.archives().get(name, []), None), target)
        backup = [backup for backup in span.backups if target is None or spans.usable_from(backup) <= target][-1]
        prepare(folder, backup["info"]["size"])
        options = [f"--stanza={name}", f"--set={backup['label']}", f"--target-timeline={span.timeline}"]
        # PostgreSQL reaches a time only at a later transaction.
        stops_early = False
        if target is not None and target < span.last_commit:
            stops_early = True
            options += ["--type=time", f"--target={datetime.fromtimestamp(target, UTC):%F %T.%f}+00", "--target-action=promote"]
        unpack(repository, folder, options)
        start(folder, repository.variables, restore_command=RESTORE_COMMAND.format(archive=name, data=folder / "data"))
    if stops_early:
        return
    replayed = float(sql("select extract(epoch from pg_last_xact_replay_timestamp())", host=str(folder))[0] or 0)
    if span.last_commit > spans.usable_from(backup) and replayed < span.last_commit - 0.001:
        raise MemberError(f"the recovery has ended before {time_in_words(span.end)}. Check the storage, and try again")
    if target is not None and replayed > target + 0.001:
        raise MemberError("the archive has got later writes during the recovery. Try again")


def finish(folder: Path) -> None:
    """Stops the copy, and removes the settings of its recovery."""
    standalone.control(folder, "stop", "--mode=fast")
    path = folder / "data/postgresql.auto.conf"
    path.write_text(path.read_text(encoding="utf-8").partition("# Recovery settings generated by pgBackRest")[0], encoding="utf-8")


def stage(name: str, target: float | None) -> None:
    with room.building(STAGED):
        recover(STAGED, name, target)
        finish(STAGED)


def stage_folder(path: Path) -> None:
    """The folder stays as it is, so that an interrupted undo can start again."""
    if not path.is_dir():
        raise MemberError(f"{path} had the earlier data of {SERVICE}, and is gone")
    with room.building(STAGED):
        prepare(STAGED, int(run(["du", "--summarize", "--bytes", path]).split()[0]))
        run(["cp", "--archive", "--reflink=auto", path, STAGED / "data"])
    os.sync()


def start_copy(name: str, target: float | None) -> None:
    with room.building(COPY):
        recover(COPY, name, target)
        finish(COPY)
        # This server gets no secret of the storage.
        start(COPY, default_transaction_read_only="on")
    database = next(iter(SETTINGS["databases"]), "postgres")
    log(f"note: to read the copy, run there: runuser -u postgres -- psql -h {COPY} -p {PORT} {database}")
    log(f"note: to remove it, run there: {COMMAND} remove-copy")


def has_committed(folder: Path, transaction: str) -> bool:
    # `pg_xact_status` refuses an id that the server has not given out yet.
    is_known = f"pg_visible_in_snapshot('{transaction}', pg_current_snapshot())"
    return sql(f"select case when {is_known} then pg_xact_status('{transaction}') end", host=str(folder)) == ["committed"]


def check() -> None:
    """Returns to the moment between two transactions, and expects the first one alone."""
    record = archive.open_record()
    if record is None:
        raise MemberError(f"{SERVICE} has no archive yet")
    before = archive.commit()
    # A base backup can have ended within this second.
    time.sleep(1)
    target = time.time()
    after = archive.commit()
    with room.building(CHECKED):
        recover(CHECKED, record["name"], target)
        is_right = has_committed(CHECKED, before) and not has_committed(CHECKED, after)
    room.remove(CHECKED)
    if not is_right:
        raise MemberError(f"a copy of {SERVICE} at {time_in_words(target)} has other transactions than it should")
    log(f"the archive of {SERVICE} was restored to {time_in_words(target)} in a scratch copy, which ends with the right transaction")


def set_aside(path: Path) -> None:
    if DATA.exists() and any(DATA.iterdir()):
        path.parent.mkdir(exist_ok=True)
        DATA.rename(path)
        os.sync()
        log(f"note: the earlier data of {SERVICE} is in {path}, until you remove it")


def exchange(aside: Path) -> None:
    """Makes the staged copy the data of this member. All members are stopped."""
    staged = STAGED / "data"
    if not staged.is_dir():
        raise MemberError(f"the copy of {SERVICE} is gone from {NAME}, and its data was not changed")
    for record in (positions.RECORD, archive.RECORD):
        (staged / record.name).unlink(missing_ok=True)
    # The next archive has to know the present ones, or they would never expire.
    present = read_record(archive.RECORD)
    if present:
        write_record(staged / archive.RECORD.name, {**present, "is-closed": True})
    control_data = run([PROGRAMS / "pg_controldata", staged])
    system = control_data.partition("Database system identifier:")[2].split()[0]

    # The settings stay. With `initialize`, no empty member founds a new database.
    for key in store.Keys().texts.keys() - {"config", "initialize"}:
        store.delete(key)
    set_aside(aside)
    store.put("initialize", system)
    staged.rename(DATA)
    os.sync()
    room.remove(STAGED)
