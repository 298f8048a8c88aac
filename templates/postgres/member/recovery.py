"""Builds a copy of the database at a point in time, and gives it to this member. Rendered by rancher-gen.

A restore, a copy beside the database and the weekly check build the same copy. Present data is set aside, and never deleted.
"""

import contextlib
import os
import shutil
import time
from datetime import UTC, datetime
from pathlib import Path

import archive
import positions
import spans
import standalone
import store
from node import COMMAND, DATA, MEBIBYTE, NAME, PORT, PROGRAMS, SERVICE, SETTINGS, MemberError, free_bytes, log, read_record, run, sql, time_in_words, write_record
from repository import open_repository

# Each has the folder `data`, and the socket of its server. One level less would look like the data of a member.
STAGED, COPY, CHECKED = (DATA.parent / name for name in ("staged", "copy", "checked"))
RESERVE_BYTES = 512 * MEBIBYTE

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


def control(folder: Path, *words: str, variables: dict[str, str] | None = None) -> None:
    run([PROGRAMS / "pg_ctl", *words, "--silent", "--timeout=86400", f"--pgdata={folder / 'data'}"], variables)


def is_running(folder: Path) -> bool:
    try:
        control(folder, "status")
    except MemberError:
        return False
    return True


def start(folder: Path, variables: dict[str, str] | None = None, **settings: str) -> None:
    """Returns when the server accepts connections."""
    places = {"unix_socket_directories": folder, "ident_file": folder / "data/pg_ident.conf"}
    options = standalone.prepare_options(folder / "pg_hba.conf", {**ISOLATION, **places, **settings})
    with contextlib.suppress(MemberError):
        control(folder, "start", f"--log={folder / 'log'}", options, variables=variables)
    while is_running(folder):
        with contextlib.suppress(MemberError):
            sql("select", host=str(folder))
            return
        time.sleep(0.5)
    last_lines = (folder / "log").read_text(encoding="utf-8", errors="replace").splitlines()[-8:]
    raise MemberError("\n    ".join([f"the copy of {SERVICE} has stopped:", *last_lines]))


def remove(folder: Path) -> None:
    if is_running(folder):
        control(folder, "stop", "--mode=immediate")
    shutil.rmtree(folder, ignore_errors=True)


def prepare(folder: Path, size: int) -> None:
    folder.parent.mkdir(exist_ok=True)
    remove(folder)
    if free_bytes() < size + RESERVE_BYTES:
        needed = (size + RESERVE_BYTES) // MEBIBYTE
        raise MemberError(f"a copy of {SERVICE} needs {needed} MiB in {folder.parent}, which has {free_bytes() // MEBIBYTE} MiB free")
    folder.mkdir(mode=0o700)


def is_written_here(name: str) -> bool:
    own, record = positions.try_to_ask(), archive.open_record()
    return own is not None and own.leads and record is not None and record["name"] == name


def choose_span(found: list[spans.Span], target: float | None) -> spans.Span:
    for span in reversed(found):
        if target is None or span.start <= target < span.end:
            return span
    reach = "; ".join(f"{time_in_words(span.start)} to {time_in_words(span.end)}" for span in found)
    raise MemberError(f"the archive cannot return to that time. It has: {reach or 'no base backup with its log'}")


def recover(folder: Path, name: str, target: float | None) -> None:
    """Leaves a running copy with all transactions up to a time, or up to the end of the archive."""
    if is_written_here(name):
        archive.flush()
    with open_repository() as repository:
        span = choose_span(spans.find(repository, name, repository.archives().get(name, []), None, 0), target)
        backup = [backup for backup in span.backups if target is None or spans.usable_from(backup) <= target][-1]
        prepare(folder, backup["info"]["size"])
        options = [f"--stanza={name}", f"--pg1-path={folder / 'data'}", f"--set={backup['label']}", f"--target-timeline={span.timeline}"]
        if target is not None:
            options += ["--type=time", f"--target={datetime.fromtimestamp(target, UTC):%F %T.%f}+00", "--target-action=promote"]
        repository.call("restore", *options, seconds=None)
        start(folder, repository.variables)
    # Without a target, PostgreSQL takes a storage that fails for the end of the archive.
    replayed = sql("select extract(epoch from pg_last_xact_replay_timestamp())", host=str(folder))[0]
    if target is None and span.end > spans.usable_from(backup) and float(replayed or 0) < span.end - 0.001:
        raise MemberError(f"the recovery has ended before {time_in_words(span.end)}. Check the storage, and try again")


def finish(folder: Path) -> None:
    """Stops the copy, and removes the settings of its recovery."""
    control(folder, "stop", "--mode=fast")
    path = folder / "data/postgresql.auto.conf"
    path.write_text(path.read_text(encoding="utf-8").partition("# Recovery settings generated by pgBackRest")[0], encoding="utf-8")


def stage(name: str, target: float | None) -> None:
    try:
        recover(STAGED, name, target)
        finish(STAGED)
    except BaseException:
        remove(STAGED)
        raise


def stage_folder(path: Path) -> None:
    """The folder stays as it is, so that an interrupted undo can start again."""
    if not path.is_dir():
        raise MemberError(f"{path} had the earlier data of {SERVICE}, and is gone")
    prepare(STAGED, int(run(["du", "--summarize", "--bytes", path]).split()[0]))
    run(["cp", "--archive", "--reflink=auto", path, STAGED / "data"])
    os.sync()


def start_copy(name: str, target: float | None) -> None:
    try:
        recover(COPY, name, target)
        finish(COPY)
        # This server gets no secret of the storage.
        start(COPY, default_transaction_read_only="on")
    except BaseException:
        remove(COPY)
        raise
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
    try:
        recover(CHECKED, record["name"], target)
        is_right = has_committed(CHECKED, before) and not has_committed(CHECKED, after)
    finally:
        remove(CHECKED)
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
    remove(STAGED)
