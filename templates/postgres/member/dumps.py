"""Dumps this member also without its cluster. Rendered by rancher-gen."""

import re
import subprocess

import fence
import positions
import standalone
from node import DATA, MARKS, PLAIN_VARIABLES, PORT, PROGRAMS, SOCKETS, MemberError, run, sql, wait_for

# A replica needs the limits of its leader. `pg_controldata` shortens these names.
LONG_NAMES = {"max_prepared_xacts": "max_prepared_transactions", "max_locks_per_xact": "max_locks_per_transaction"}


def settings_without_leader() -> dict[str, object]:
    """A power loss can leave the files empty that Patroni has just written, so these settings rely on none of them."""
    settings: dict[str, object] = {"unix_socket_directories": SOCKETS}
    control_data = run([PROGRAMS / "pg_controldata", DATA])
    for name, value in re.findall(r"^(max_\w+) setting: +(\d+)$", control_data, re.MULTILINE):
        settings[LONG_NAMES.get(name, name)] = value
    record = positions.own_record()
    # This member can have fetched the history of the leader that lacks its writes.
    if record and fence.KEEPS_LATER_WRITES.exists():
        settings["recovery_target_timeline"] = record["timeline"]
    return settings


def has_replayed_all() -> bool:
    return sql("select wait_event from pg_stat_activity where backend_type = 'startup'") == ["RecoveryRetrieveRetryInterval"]


def dump(database: str) -> None:
    """Without a majority, Patroni does not start PostgreSQL. As a replica without a leader, it writes no log."""
    control = [str(PROGRAMS / "pg_ctl"), "--silent", "--timeout=3600", f"--pgdata={DATA}"]
    is_stopped = positions.try_to_ask() is None
    if is_stopped:
        (DATA / "standby.signal").touch()
        options = standalone.prepare_options(MARKS / "dump-hba.conf", settings_without_leader())
        try:
            run([*control, "start", f"--log={MARKS / 'dump.log'}", options])
        except MemberError as error:
            raise MemberError(f"PostgreSQL does not start. The reason is in {MARKS / 'dump.log'}") from error
    try:
        if is_stopped:
            # It accepts connections before it has the last writes.
            wait_for("the replay of the log", 3600, has_replayed_all)
        command = [str(PROGRAMS / "pg_dump"), f"--host={SOCKETS}", f"--port={PORT}", database]
        if subprocess.run(command, env=PLAIN_VARIABLES, check=False).returncode != 0:
            raise MemberError(f"{database} cannot be dumped")
    finally:
        if is_stopped:
            run([*control, "stop", "--mode=fast"])
