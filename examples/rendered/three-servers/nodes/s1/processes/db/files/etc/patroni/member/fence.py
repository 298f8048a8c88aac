"""The checks before Patroni recovers, promotes or rewinds this member. Rendered by rancher-gen.

Patroni elects the leader, and assumes that no disk forgets anything. These checks only object, or name a better member.
"""

import contextlib
import os
import signal
import time
from pathlib import Path

import archive
import disk
import positions
import store
from node import DATA, MARKS, MEMBERS, NAME, Json, MemberError, age_of, log, post, server_state, time_in_words, wait_for
from positions import Member

# It exists once this member has kept up with a leader since its boot, so that its disk is not from a snapshot.
HAS_FOLLOWED = MARKS / "has-followed"
# A person has decided that this member leads with the data that it has.
IS_CHOSEN = MARKS / "is-chosen"
CHOICE_SECONDS = 900
# It is renewed while a rewind waits, because it would discard confirmed writes.
KEEPS_LATER_WRITES = MARKS / "keeps-later-writes"

# After a power loss of all servers, the others get this long to start.
BOOT_SECONDS = 10
REPLAY_SECONDS = 120


def has_gone_back(own: Json | None, records: list[Json | None]) -> bool:
    """True if this member has recorded writes as a leader that its disk does not remember."""
    for record in records:
        for later in (record, (record or {}).get("inherited")):
            if not later or later["leader"] != NAME:
                continue
            if own is None or (own["system"] == later["system"] and positions.position_of(own) < positions.position_of(later)):
                return True
    return False


def before_crash_recovery() -> None:
    """Crash recovery appends a checkpoint. On a disk from a snapshot, that would take the place of later writes.

    The replicas would copy it over their own log. As a replica, this member replays the same log, and appends nothing.
    """
    records = [peer.record for peer in positions.ask_all(MEMBERS.keys() - {NAME})]
    with contextlib.suppress(MemberError):
        records.append(store.Keys().record("confirmed"))
    if has_gone_back(positions.own_record(), records):
        raise MemberError(f"the disk of {NAME} lacks writes that it has confirmed, so it starts as a replica")


def rightful_leader(own: Member, peers: list[Member], confirmed: Json | None, is_synchronous: bool) -> Member | None:
    """Returns this member if it may lead, or else a better one. Returns None if the member with the last writes is absent."""
    answering = [own, *peers]
    # Of equal members, `max` returns the first one.
    best = max(answering, key=lambda member: member.position)
    if confirmed is None:
        return own
    if not best.has(confirmed):
        return None
    # A replica can be ahead of another one by unconfirmed writes, but never ahead of its own leader.
    is_overtaken = confirmed["leader"] == own.name and best is not own
    holders = [member for member in answering if member.name in confirmed["holders"] and member.has(confirmed)]
    if own.has(confirmed) and not is_overtaken and (own in holders or not is_synchronous):
        return own
    # The record is up to some seconds old. Only its holders are sure to have the writes since then.
    if holders or len(answering) == len(MEMBERS) or not is_synchronous:
        return best
    return None


def settled_members(waits_for_boot: bool) -> list[Member]:
    """Returns the members that answer, once they have replayed what they have."""
    start = time.monotonic()
    earlier: dict[str, tuple[int, int]] = {}
    while True:
        members = positions.ask_all(MEMBERS)
        present = {member.name: member.position for member in members}
        seconds = time.monotonic() - start
        awaits_member = waits_for_boot and len(members) < len(MEMBERS) and seconds < BOOT_SECONDS
        if (present == earlier and not awaits_member) or seconds > REPLAY_SECONDS:
            return members
        earlier = present
        time.sleep(0.5)


def check_position(keys: store.Keys) -> None:
    own = positions.ask()
    recorded = keys.record("confirmed") if keys.is_synchronous else None
    confirmed = positions.newest([recorded, own.record], own.system)
    has_followed = HAS_FOLLOWED.exists()
    # An ordinary failover waits for no other member.
    if has_followed and (not keys.is_synchronous or rightful_leader(own, [], confirmed, True) is own):
        return

    members = settled_members(waits_for_boot=not has_followed)
    own = positions.ask()
    peers = [member for member in members if member.name != NAME and member.system == own.system]
    confirmed = positions.newest([confirmed, *(peer.record for peer in peers)], own.system)
    leader = rightful_leader(own, peers, confirmed, keys.is_synchronous)
    if leader is own or confirmed is None:
        return
    if leader is None:
        holders = " or ".join(confirmed["holders"])
        raise MemberError(f"{NAME} does not lead: it needs {holders} with the writes of {time_in_words(confirmed['time'])}")
    # Patroni answers only after the failover, which waits for the end of this check.
    with contextlib.suppress(MemberError):
        post(MEMBERS[leader.name], 8008, "/failover", {"candidate": leader.name}, seconds=3)
    raise MemberError(f"{NAME} leaves the lead to {leader.name}, which has later writes")


def hasten_shutdown() -> None:
    """At a shutdown, a sender waits until its replica is at the same position. A replica with later writes never gets there."""
    if not (DATA / "standby.signal").exists() or server_state() != "stopping":
        return
    for pid in disk.processes_of_patroni():
        with contextlib.suppress(OSError):
            if b": walsender " in Path(f"/proc/{pid}/cmdline").read_bytes():
                os.kill(pid, signal.SIGTERM)


def before_promotion() -> None:
    wait_for("etcd", 10, store.Keys)
    age_of_choice = age_of(IS_CHOSEN)
    if age_of_choice is not None and age_of_choice < CHOICE_SECONDS:
        # The archive keeps the writes that are given up, and this member begins a new one.
        for key in ("archive", "archived", "confirmed"):
            store.delete(key)
        keys = store.Keys()
    else:
        keys = store.Keys()
        check_position(keys)
    if not HAS_FOLLOWED.exists():
        archive.doubt_history(*positions.ask().position)
    # A full disk must not prevent a failover. The leader finds any gap in the archive later.
    with contextlib.suppress(OSError):
        archive.take_over(keys)


def leader_lacks(keys: store.Keys, record: Json | None) -> bool:
    if record is None or keys.leader is None or not keys.is_synchronous:
        return False
    # A member that has missed a deployment can have a leader that its settings lack.
    url = (keys.record(f"members/{keys.leader}") or {}).get("conn_url", "")
    MEMBERS.setdefault(keys.leader, url.removeprefix("postgres://").partition(":")[0])
    leader = positions.ask(keys.leader)
    return leader.system == record["system"] and not leader.has(record)


def before_rewind() -> None:
    """Waits for as long as this member has confirmed writes that the leader lacks. PostgreSQL is stopped meanwhile."""
    record, caller = positions.own_record(), os.getppid()
    # When Patroni stops, it ends only the script that has started this program.
    while os.getppid() == caller:
        # Patroni tries no second rewind after a failure, so a missing answer is asked for again.
        with contextlib.suppress(MemberError):
            keys = store.Keys()
            if keys.leader in (None, NAME):
                break
            if not leader_lacks(keys, record):
                KEEPS_LATER_WRITES.unlink(missing_ok=True)
                return
            if not KEEPS_LATER_WRITES.exists():
                log(f"{NAME} has confirmed writes that the leader lacks, and keeps them. See: rancher-gen status")
            KEEPS_LATER_WRITES.touch()
        time.sleep(2)
    KEEPS_LATER_WRITES.unlink(missing_ok=True)
    raise MemberError("no other member leads, or Patroni has stopped")
