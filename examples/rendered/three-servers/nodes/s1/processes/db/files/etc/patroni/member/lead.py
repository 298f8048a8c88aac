"""Makes this member the leader or a new replica, on a person's command. Rendered by rancher-gen."""

import contextlib
import time

import fence
import monitor
import positions
import store
from node import NAME, SERVICE, SETTINGS, MemberError, age_of, post, sql, wait_for

STALLED_SECONDS = 120


def leads() -> bool:
    own = positions.try_to_ask()
    return own is not None and own.leads


def request_lead() -> bool:
    """Patroni stops a running leader cleanly first. The fence of this member decides whether it has all writes."""
    if leads():
        return True
    leader = store.Keys().leader
    if leader != NAME:
        post(SETTINGS["address"], 8008, "/failover", {"candidate": NAME}, seconds=60)
    return leads()


def take(accepts_loss: bool) -> None:
    leader = store.Keys().leader
    if leader in SETTINGS["members"]:
        # This shortens the checkpoint at its shutdown, during which no member takes writes.
        with contextlib.suppress(MemberError):
            sql("checkpoint", host=SETTINGS["members"][leader], seconds=60)
    if accepts_loss:
        choose()
    await_lead()


def choose() -> None:
    fence.IS_CHOSEN.touch()


def await_lead() -> None:
    try:
        wait_for(f"{NAME} to lead", 600 if fence.IS_CHOSEN.exists() else 120, request_lead)
    finally:
        fence.IS_CHOSEN.unlink(missing_ok=True)


def await_copy() -> None:
    """A copy can take hours. It has failed if the monitor has seen no progress for a while."""
    while True:
        with contextlib.suppress(MemberError):
            if sql("select status from pg_stat_wal_receiver") == ["streaming"]:
                return
        if (age_of(monitor.KEEPS_UP) or 0) > STALLED_SECONDS or store.Keys().leader is None:
            raise MemberError(f"{NAME} cannot copy the data of a leader. See: rancher-gen logs {SERVICE} --node {NAME}")
        time.sleep(1)
