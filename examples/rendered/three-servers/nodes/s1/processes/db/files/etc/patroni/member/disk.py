"""Gives up the lead if the disk of this member hangs or is full. Rendered by rancher-gen.

Patroni only reads, so it would renew the lead for ever. After the disk has failed, this code starts no program and reads no file on it.
"""

import contextlib
import json
import os
import signal
import time
from pathlib import Path

import store
from node import DATA, MARKS, MEBIBYTE, NAME, MemberError, free_bytes, log, write_record

PROBE = DATA.parent / ".rancher-gen-probe"
# It has the cause while Patroni is stopped.
HAS_YIELDED = MARKS / "has-yielded"

# No load delays the write of one block for so long.
FAILURE_SECONDS = 25
# PostgreSQL cannot create a segment of its log below the first size. The second one keeps the lead from going back and forth.
FULL_BYTES, ROOMY_BYTES = 16 * MEBIBYTE, 128 * MEBIBYTE


class Disk:
    def __init__(self) -> None:
        self.last_success = time.monotonic()
        self.cause = "hangs"
        self.is_roomy = False

    def probe(self) -> None:
        free = free_bytes()
        self.is_roomy = free >= ROOMY_BYTES
        self.cause = "is full" if free < FULL_BYTES else "hangs"
        try:
            write_record(PROBE, {"time": time.time()})
        except OSError:
            self.cause = "is full" if free < FULL_BYTES else "refuses writes"
            return
        if free >= FULL_BYTES:
            self.last_success = time.monotonic()

    def works(self) -> bool:
        return self.is_roomy and time.monotonic() - self.last_success < 5

    def judge(self) -> None:
        if HAS_YIELDED.exists():
            if self.works():
                resume()
        elif time.monotonic() - self.last_success > FAILURE_SECONDS:
            keys = store.Keys()
            has_successor = keys.synchronous_replica and keys.texts.get("working-disk") == keys.synchronous_replica
            if keys.leader == NAME and has_successor and not keys.config.get("pause"):
                give_up_lead(self.cause)


def processes_of_patroni() -> dict[int, str]:
    """Returns the names of the processes in Patroni's unit, which is beside this one."""
    own_group = Path("/proc/self/cgroup").read_text(encoding="utf-8").rpartition("::")[2].strip()
    listing = Path(f"/sys/fs/cgroup{own_group}").with_name("patroni.service") / "cgroup.procs"
    names = {}
    with contextlib.suppress(FileNotFoundError):
        for pid in listing.read_text(encoding="utf-8").split():
            with contextlib.suppress(OSError):
                names[int(pid)] = Path(f"/proc/{pid}/comm").read_text(encoding="utf-8").strip()
    return names


def send(number: signal.Signals, name: str) -> set[int]:
    pids = {pid for pid, process in processes_of_patroni().items() if process == name}
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    return pids


def give_up_lead(cause: str) -> None:
    HAS_YIELDED.write_text(cause, encoding="utf-8")
    # A killed Patroni would start again, and take the lead back.
    if not send(signal.SIGSTOP, "patroni"):
        HAS_YIELDED.unlink()
        raise MemberError("Patroni does not run")
    # A process that waits for the disk ends before it can confirm anything. A second round finds those that were just starting.
    killed: set[int] = set()
    while not (found := send(signal.SIGKILL, "postgres")) <= killed:
        killed |= found
    # Without these, the lead ends with its lease.
    with contextlib.suppress(MemberError):
        store.put("yielded", json.dumps({"name": NAME, "cause": cause, "time": time.time()}))
        store.release_lead()
    log(f"{NAME} has given up the lead, because its disk {cause}")


def resume() -> None:
    # systemd starts it again. The stopped process would still take itself for the leader.
    send(signal.SIGKILL, "patroni")
    HAS_YIELDED.unlink()
    log(f"the disk of {NAME} works again, so it returns as a replica")
