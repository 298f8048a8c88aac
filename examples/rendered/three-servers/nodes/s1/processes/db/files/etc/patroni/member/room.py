"""The folders of the copies beside this member, and the room that they must leave to it. Rendered by rancher-gen."""

import contextlib
import os
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

import archive
import standalone
import store
from node import DATA, MARKS, MEBIBYTE, MEMBERS, NAME, SERVICE, MemberError, free_bytes, log, sql
from spans import SEGMENT_BYTES

# Each has the folder `data`, and the socket of its server. One level less would look like the data of a member.
STAGED, COPY, CHECKED = (DATA.parent / name for name in ("staged", "copy", "checked"))
RESERVE_BYTES = 512 * MEBIBYTE


def reserved_bytes() -> int:
    """The leader drops its waiting log if the disk has less room than that log takes."""
    return RESERVE_BYTES + len(archive.waiting_segments()) * SEGMENT_BYTES


def expect(size: int) -> None:
    needed = size + reserved_bytes()
    if free_bytes() < needed:
        raise MemberError(f"a copy of {SERVICE} needs {needed // MEBIBYTE} MiB in {DATA.parent}, which has {free_bytes() // MEBIBYTE} MiB free")


def expect_for_copy_of_leader() -> None:
    """Patroni copies the leader until the disk is full, and etcd has the same disk."""
    leader = store.Keys().leader
    if leader in MEMBERS and leader != NAME:
        expect(int(sql("select sum(pg_database_size(oid)) from pg_database", host=MEMBERS[leader], seconds=600)[0]))


def remove(folder: Path) -> None:
    # This fails if no server runs.
    with contextlib.suppress(MemberError):
        standalone.control(folder, "stop", "--mode=immediate")
    # Without this file, no server starts on the rest of an interrupted removal.
    (folder / "data/global/pg_control").unlink(missing_ok=True)
    shutil.rmtree(folder, ignore_errors=True)


def mark_of_eviction(folder: Path) -> Path:
    return MARKS / f"evicted-{folder.name}"


def expect_no_eviction(folder: Path) -> None:
    if mark_of_eviction(folder).exists():
        raise MemberError(
            f"the copy of {SERVICE} was stopped and removed, because {DATA.parent} had less than {reserved_bytes() // MEBIBYTE} MiB free. "
            "Make room there, and try again"
        )


@contextlib.contextmanager
def building(folder: Path) -> Iterator[None]:
    """Leaves a whole copy, or none."""
    mark_of_eviction(folder).unlink(missing_ok=True)
    try:
        yield
        expect_no_eviction(folder)
    except BaseException:
        remove(folder)
        expect_no_eviction(folder)
        raise


def writers_of(folder: Path) -> list[int]:
    """pgBackRest, `cp` and the server all have the folder among their arguments."""
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if bytes(folder / "data") in path.read_bytes():
                found.append(int(path.parent.name))
    return found


def protect_reserve() -> None:
    """The size of a copy is not known before its log is replayed. The monitor runs this, so it outlasts an interrupted command."""
    for folder in (STAGED, COPY, CHECKED):
        if not folder.exists() or free_bytes() >= reserved_bytes():
            continue
        writers = writers_of(folder)
        # A staged copy that is complete waits for its exchange.
        if folder == STAGED and not writers:
            continue
        mark_of_eviction(folder).touch()
        for pid in writers:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGTERM)
        remove(folder)
        log(f"warning: the copy in {folder} is removed, because {SERVICE} needs its room")
