"""Keeps the log that the replication slots need, and no other. Rendered by rancher-gen."""

import os
import re

import store
from node import DATA, MEMBERS, free_bytes, sql
from room import RESERVE_BYTES
from spans import SEGMENT, SEGMENT_BYTES, number_of

LOG = DATA / "pg_wal"


def release_log_of_former_members() -> None:
    """Patroni keeps the slot of an absent member for days, and cannot know that it has left the file."""
    # A member that is joining runs before the settings here have it.
    running = [key.removeprefix("members/") for key in store.Keys().texts if key.startswith("members/")]
    slots = ", ".join(f"'{re.sub('[^a-z0-9]', '_', name.lower())}'" for name in [*MEMBERS, *running])
    sql(
        "select pg_replication_slot_advance(slot_name, pg_current_wal_flush_lsn()) from pg_replication_slots "
        f"where not pg_is_in_recovery() and slot_type = 'physical' and not active and restart_lsn is not null and slot_name not in ({slots})"
    )


def fetch_log_of_consumers() -> None:
    """Patroni copies a logical slot to a new replica, but not the earlier log that its consumer has yet to read."""
    if not any(DATA.glob("pg_replslot/*")):
        return
    restart = sql("select min(restart_lsn) - '0/0' from pg_replication_slots where slot_type = 'logical' and pg_is_in_recovery()")[0]
    if not restart:
        return
    oldest = min(number_of(path.name) for path in LOG.iterdir() if SEGMENT.fullmatch(path.name))
    missing = range(int(restart) // SEGMENT_BYTES, oldest)
    leader = MEMBERS.get(store.Keys().leader or "") if missing else None
    if leader is None:
        return
    names = [name for name in sql("select name from pg_ls_waldir()", host=leader) if SEGMENT.fullmatch(name) and number_of(name) in missing]
    # From the newest one on, so that an interruption leaves no hole.
    for name in sorted(names, key=number_of, reverse=True):
        if free_bytes() < RESERVE_BYTES:
            return
        content = sql(f"select encode(pg_read_binary_file('pg_wal/{name}'), 'hex')", host=leader, seconds=120)[0]
        partial = LOG / "fetched.partial"
        with partial.open("wb") as file:
            file.write(bytes.fromhex(content))
            os.fsync(file.fileno())
        (LOG / f"archive_status/{name}.done").touch()
        partial.rename(LOG / name)
