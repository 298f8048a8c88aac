"""The position of a member in the log, and the record of the confirmed writes. Rendered by rancher-gen.

The leader records the end of the confirmed writes in its data folder, and then in etcd. A replica copies that record
once it has those writes. A disk that returns to a snapshot takes its record back too, so the others have a later one.
"""

from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from node import DATA, MEMBERS, NAME, SOCKETS, Json, MemberError, parse_record, read_record, sql

# It has `system`, `timeline`, `lsn`, `time`, `leader`, the `holders` of all confirmed writes, the first `unarchived`
# segment, and the record of the leader before as `inherited`.
RECORD = DATA / "rancher-gen.confirmed"


@dataclass(frozen=True)
class Member:
    name: str
    system: str
    leads: bool
    timeline: int
    # A replica counts what it has replayed, because a promotion keeps no more than that.
    lsn: int
    # The position at which each earlier timeline has ended.
    forks: dict[int, int]
    record: Json | None

    @property
    def position(self) -> tuple[int, int]:
        return self.timeline, self.lsn

    def has(self, record: Json | None) -> bool:
        if record is None:
            return True
        ends = {**self.forks, self.timeline: self.lsn}
        return bool(record["lsn"] <= ends.get(record["timeline"], -1))


def position_of(record: Json) -> tuple[int, int]:
    return record["timeline"], record["lsn"]


def newest(records: Iterable[Json | None], system: str) -> Json | None:
    """A record of another system is from a database that was removed."""
    return max((record for record in records if record and record["system"] == system), key=position_of, default=None)


def parse_lsn(text: str) -> int:
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def parse_history(lines: Iterable[str]) -> dict[int, int]:
    rows = (line.split("\t") for line in lines)
    return {int(row[0]): parse_lsn(row[1]) for row in rows if row[0].isdigit()}


def ask(name: str = NAME) -> Member:
    host = SOCKETS if name == NAME else MEMBERS[name]
    # Only the protocol of replication tells the timeline of a replica. It also works when all connections are taken.
    identity, state, *record = sql(
        "IDENTIFY_SYSTEM",
        "select pg_is_in_recovery(), pg_last_wal_replay_lsn()",
        f"select pg_read_file('{RECORD.name}', 0, 8192, true)",
        host=host,
        as_replica=True,
    )
    system, timeline, flushed, _ = identity.split("|")
    is_replica, replayed = state.split("|")
    history_file = f"pg_wal/{int(timeline):08X}.history"
    history = []
    if name != NAME:
        history = sql(f"select pg_read_file('{history_file}', 0, 1 << 24, true)", host=host, as_replica=True)
    elif (DATA / history_file).exists():
        history = (DATA / history_file).read_text(encoding="utf-8", errors="replace").splitlines()
    return Member(
        name=name,
        system=system,
        leads=is_replica == "f",
        timeline=int(timeline),
        lsn=parse_lsn(flushed if is_replica == "f" else replayed),
        forks=parse_history(history),
        record=parse_record("".join(record)),
    )


def try_to_ask(name: str = NAME) -> Member | None:
    try:
        return ask(name)
    except MemberError:
        return None


def ask_all(names: Iterable[str]) -> list[Member]:
    """Returns the members that answer."""
    with ThreadPoolExecutor() as threads:
        return [member for member in threads.map(try_to_ask, names) if member]


def own_record() -> Json | None:
    return read_record(RECORD)
