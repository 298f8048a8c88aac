"""Brings the settings, users, databases and extensions of the topology to PostgreSQL. Rendered by rancher-gen.

It runs as a job on one member, with the path of its input as the argument. It can be repeated, and it drops nothing.
"""

import http.client
import json
import os
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

Json = dict[str, Any]

# The seconds for an election, or for the restart of a member.
PATIENCE = 180

USER = r"""
\getenv password PASSWORD
-- The statements have the password, so the server must not record them.
set log_statement = none; set log_min_error_statement = panic; set log_min_duration_statement = -1;
set pg_stat_statements.track_utility = off;
select format('create role %I', :'name') where not exists (select from pg_roles where rolname = :'name') \gexec
-- The dump of a container makes its user a superuser, who could read the keys of the members.
alter role :"name" login nosuperuser :replication nocreaterole password :'password';
select format('create database %I owner %I template template0 locale %L', :'database', :'name', :'locale'),
        format('revoke all on database %I from public', :'database')
    where not exists (select from pg_database where datname = :'database') \gexec
alter database :"database" owner to :"name";
"""

EXTENSION = 'set client_min_messages = warning; create extension if not exists :"name" cascade;'


class SetupError(Exception):
    """A problem that ends the job with its message."""


def wait_for(subject: str, is_done: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        reason = ""
        try:
            if is_done():
                return
        except SetupError as error:
            reason = f": {error}"
        if time.monotonic() > deadline:
            raise SetupError(f"waited {PATIENCE} s for {subject}{reason}")
        time.sleep(0.5)


class Cluster:
    """The members, through Patroni's API and through psql."""

    def __init__(self, wanted: Json) -> None:
        self.addresses: list[str] = wanted["members"].split(",")
        self.tls = ssl.create_default_context(cafile=wanted["authority"])
        self.tls.load_cert_chain(wanted["certificate"])
        self.login = {
            "PGSSLMODE": "verify-full",
            "PGSSLROOTCERT": wanted["authority"],
            "PGSSLCERT": wanted["certificate"],
            "PGSSLKEY": wanted["certificate"],
            "PGUSER": "postgres",
            "PGCONNECT_TIMEOUT": "10",
        }
        self.psql = f"{wanted['programs']}/psql"

    def request(self, address: str, method: str, path: str, body: Json | None = None) -> str:
        timeout = 5 if method == "GET" else PATIENCE
        connection = http.client.HTTPSConnection(address, 8008, timeout=timeout, context=self.tls)
        try:
            connection.request(method, path, None if body is None else json.dumps(body))
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise SetupError(f"Patroni at {address} does not answer: {error}") from error
        finally:
            connection.close()
        if response.status != http.HTTPStatus.OK:
            raise SetupError(f"Patroni at {address} refuses {method} {path}: {text}")
        return text

    def members(self) -> list[Json]:
        problems = []
        for address in list(self.addresses):
            try:
                return list(json.loads(self.request(address, "GET", "/cluster"))["members"])
            except SetupError as error:
                problems.append(str(error))
                # A dead member delays only one request.
                self.addresses.append(self.addresses.pop(0))
        raise SetupError("; ".join(problems))

    def leader(self) -> Json:
        for member in self.members():
            if member["role"] == "leader" and member["state"] == "running":
                return member
        raise SetupError("no member leads")

    def replicas(self) -> list[Json]:
        return [member for member in self.members() if member["state"] == "streaming"]

    def sql(self, member: Json, text: str, database: str = "postgres", password: str = "", /, **values: str) -> str:
        server = {"PGHOST": member["host"], "PGPORT": str(member["port"]), "PGDATABASE": database}
        command = [self.psql, "-wXAtq", "--set=ON_ERROR_STOP=1", "--set=VERBOSITY=terse"]
        command += [f"--set={name}={value}" for name, value in values.items()]
        variables = {**self.login, **server, "PASSWORD": password}
        try:
            result = subprocess.run(
                command, input=text, env=variables, capture_output=True, text=True, timeout=PATIENCE, check=False
            )
        except subprocess.TimeoutExpired as error:
            raise SetupError(f"{member['name']} confirms no write. Does it have a synchronous replica?") from error
        if result.returncode != 0:
            raise SetupError(f"{member['name']}: {result.stderr.strip()}")
        return result.stdout.strip()


def check_parameters(programs: str, parameters: Json) -> None:
    """Lets PostgreSQL read the settings, because Patroni would only log a wrong one."""
    options = [f"--{name}={value}" for name, value in parameters.items()]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "postgresql.conf").touch()
        command = [f"{programs}/postgres", "-C", "port", "-D", folder, *options]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise SetupError(f"PostgreSQL refuses `settings`, and none was changed: {result.stderr.split('FATAL:')[-1].strip()}")


def store_settings(cluster: Cluster, settings: Json) -> None:
    """Returns when each running member has applied them."""
    cluster.request(cluster.leader()["host"], "PUT", "/config", settings)
    for member in [cluster.leader(), *cluster.replicas()]:
        # A member reads etcd once in each round. The first one can have begun before the change, and the next one applies it.
        for _ in range(3):
            await_next_round(cluster, member)


def state_of(cluster: Cluster, member: Json) -> Json:
    return dict(json.loads(cluster.request(member["host"], "GET", "/patroni")))


def await_next_round(cluster: Cluster, member: Json) -> None:
    last = state_of(cluster, member)["dcs_last_seen"]
    wait_for(f"{member['name']} to read the settings", lambda: state_of(cluster, member)["dcs_last_seen"] > last)


def restart_if_pending(cluster: Cluster, member: Json) -> bool:
    names = state_of(cluster, member).get("pending_restart_reason")
    if not names:
        return False
    print(f"restarting {member['name']} for {', '.join(names)}")
    cluster.request(member["host"], "POST", "/restart", {})
    await_replication(cluster, member)
    return True


def await_replication(cluster: Cluster, member: Json) -> None:
    works = "select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')"
    wait_for(f"{member['name']} to work again", lambda: cluster.sql(member, works) == "t")


def switch_over(cluster: Cluster, is_synchronous: bool) -> None:
    leader = cluster.leader()
    role = "sync_standby" if is_synchronous else "replica"
    wait_for("a replica that can lead", lambda: any(member["role"] == role for member in cluster.replicas()))
    cluster.sql(leader, "checkpoint")
    try:
        print(cluster.request(leader["host"], "POST", "/switchover", {"leader": leader["name"]}))
    except SetupError as error:
        # Patroni stops watching after two rounds. On busy machines, the switchover ends later.
        if "status unknown" not in str(error):
            raise
    wait_for("the next leader", lambda: cluster.leader()["name"] != leader["name"])
    await_replication(cluster, leader)


def apply_settings(cluster: Cluster, settings: Json) -> None:
    """Restarts the replicas first, so a setting with which PostgreSQL cannot start never reaches the leader."""
    leader, replicas = cluster.leader(), cluster.replicas()
    earlier = json.loads(cluster.request(leader["host"], "GET", "/config"))
    if earlier.get("pause"):
        raise SetupError("Patroni is paused. To end that: patronictl -c /etc/patroni/config.yml resume")
    if earlier != settings:
        store_settings(cluster, settings)
    try:
        for replica in replicas:
            restart_if_pending(cluster, replica)
    except SetupError as error:
        store_settings(cluster, earlier)
        raise SetupError(f"{error}\nThe earlier settings are back. The log of that member has the cause") from error
    # A replica cannot have a lower limit than its leader. For a lower one, the leader has to restart in its place.
    are_ready = replicas and not any(state_of(cluster, replica).get("pending_restart") for replica in replicas)
    if are_ready and state_of(cluster, leader).get("pending_restart"):
        switch_over(cluster, settings["synchronous_mode"])
    elif restart_if_pending(cluster, leader):
        position = cluster.sql(leader, "select pg_current_wal_flush_lsn()")
        for replica in replicas:
            await_position(cluster, replica, position)
            restart_if_pending(cluster, replica)


def await_position(cluster: Cluster, replica: Json, position: str) -> None:
    has_it = "select pg_last_wal_replay_lsn() >= :'position'"
    wait_for(f"{replica['name']} to catch up", lambda: cluster.sql(replica, has_it, position=position) == "t")


def check_limits(cluster: Cluster, parameters: Json) -> None:
    """Patroni passes some limits on the command line, and replaces those below its own minimum."""
    rows = cluster.sql(cluster.leader(), "select name, setting from pg_settings where source = 'command line'")
    for row in rows.splitlines():
        name, value = row.split("|", 1)
        if value.isdigit() and parameters.get(name, value) != value:
            raise SetupError(f"Patroni has set {name} to {value}, and not to {parameters[name]}. Write a higher value")


def check_locale(locale: str) -> None:
    """The monitor of each member creates it, which takes some seconds."""
    for _ in range(30):
        names = subprocess.run(["/usr/bin/locale", "-a"], capture_output=True, text=True, check=False).stdout.split()
        if locale.replace(".UTF-8", ".utf8") in names:
            return
        time.sleep(1)
    raise SetupError(f"the system has no locale {locale}. /usr/share/i18n/SUPPORTED lists those that `locale` can name")


def await_slots(cluster: Cluster, slots: Json) -> None:
    """Only a slot that each replica has survives a change of the leader."""
    present = "select slot_name from pg_replication_slots where slot_type = 'logical'"

    def all_have_them() -> bool:
        members = [member for member in cluster.members() if member["state"] != "stopped"]
        return all(slots.keys() <= set(cluster.sql(member, present).split()) for member in members)

    wait_for(f"the slots {', '.join(slots)} on all members. Does their plugin exist?", all_have_them)


def main() -> None:
    wanted = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
    parameters = wanted["settings"]["postgresql"]["parameters"]
    check_parameters(wanted["programs"], parameters)
    check_locale(wanted["locale"])
    cluster = Cluster(wanted)
    wait_for("a leader", cluster.leader)
    apply_settings(cluster, wanted["settings"])
    wait_for("a leader", lambda: cluster.sql(cluster.leader(), "select pg_is_in_recovery()") == "f")
    check_limits(cluster, parameters)
    leader = cluster.leader()
    for user in wanted["users"]:
        values = {"name": user["name"], "database": user["database"], "locale": wanted["locale"]}
        values["replication"] = "replication" if user["replicates"] else "noreplication"
        cluster.sql(leader, USER, "postgres", os.environ[user["variable"]], **values)
        for extension in wanted["extensions"]:
            cluster.sql(leader, EXTENSION, user["database"], name=extension)
    if "slots" in wanted["settings"]:
        await_slots(cluster, wanted["settings"]["slots"])


if __name__ == "__main__":
    try:
        main()
    except SetupError as problem:
        sys.exit(str(problem))
