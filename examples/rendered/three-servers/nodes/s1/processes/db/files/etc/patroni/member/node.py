"""The settings and the folders of this member, and the calls of its programs. Rendered by rancher-gen."""

import hashlib
import http.client
import json
import os
import pwd
import shutil
import ssl
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

Json = dict[str, Any]

SETTINGS: Json = json.loads(Path(__file__).with_name("settings.json").read_text(encoding="utf-8"))
SERVICE: str = SETTINGS["service"]
NAME: str = SETTINGS["name"]
# The addresses of the members with data, by their names.
MEMBERS: dict[str, str] = SETTINGS["members"]
PORT: int = SETTINGS["port"]

PROGRAMS = Path(f"/usr/lib/postgresql/{SETTINGS['major']}/bin")
DATA = Path(SETTINGS["data"])
SOCKETS = "/var/run/postgresql"
CERTIFICATE, AUTHORITY = SETTINGS["certificate"], SETTINGS["authority"]
# The marks in this folder end with a boot.
MARKS = Path("/run/rancher-gen-database")
COMMAND = "/etc/patroni/member/run"

MEBIBYTE = 1 << 20
PLAIN_VARIABLES = {"PATH": "/usr/local/bin:/usr/bin:/bin", "LC_ALL": "C.UTF-8", "TZ": "UTC"}


class MemberError(Exception):
    """A problem that ends the action with its message."""


def become_postgres() -> None:
    if os.getuid() != 0:
        return
    user = pwd.getpwnam("postgres")
    MARKS.mkdir(exist_ok=True)
    os.chown(MARKS, user.pw_uid, user.pw_gid)
    os.initgroups(user.pw_name, user.pw_gid)
    os.setgid(user.pw_gid)
    os.setuid(user.pw_uid)
    os.chdir("/")


def run(
    command: Sequence[str | Path], variables: Mapping[str, str] | None = None, seconds: float | None = None, text: str = ""
) -> str:
    """Returns the standard output of a program that gets `text` as its input."""
    environment = {**PLAIN_VARIABLES, **(variables or {})}
    program = Path(command[0]).name
    try:
        result = subprocess.run(
            command, input=text, env=environment, capture_output=True, text=True, errors="replace", timeout=seconds, check=False
        )
    except subprocess.TimeoutExpired as error:
        raise MemberError(f"{program} has not ended within {seconds} s") from error
    if result.returncode != 0:
        raise MemberError(result.stderr.strip() or result.stdout.strip() or f"{program} has failed")
    return result.stdout


def sql(*statements: str, host: str = SOCKETS, seconds: float = 5, as_replica: bool = False) -> list[str]:
    """Returns the rows of all statements. `host` is the address of a member, or the folder of a socket."""
    login = {"PGHOST": host, "PGPORT": str(PORT), "PGUSER": "postgres", "PGCONNECT_TIMEOUT": "2"}
    if not host.startswith("/"):
        login.update(PGSSLMODE="verify-full", PGSSLROOTCERT=AUTHORITY, PGSSLCERT=CERTIFICATE, PGSSLKEY=CERTIFICATE)
    database = "dbname=postgres replication=database" if as_replica else "dbname=postgres"
    command = [str(PROGRAMS / "psql"), "-wXAtq", "--set=ON_ERROR_STOP=1", "--dbname", database]
    command += [f"--command={statement}" for statement in statements]
    return run(command, login, seconds).splitlines()


def post(address: str, port: int, path: str, body: Json, seconds: float) -> str:
    """Sends a request to etcd or to Patroni, with the certificate of this member."""
    try:
        context = ssl.create_default_context(cafile=AUTHORITY)
        context.load_cert_chain(CERTIFICATE)
        connection = http.client.HTTPSConnection(address, port, timeout=seconds, context=context)
        try:
            connection.request("POST", path, json.dumps(body))
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
    except (OSError, http.client.HTTPException) as error:
        raise MemberError(f"{address}:{port} does not answer: {error}") from error
    if response.status != http.HTTPStatus.OK:
        raise MemberError(text)
    return text


def wait_for(subject: str, seconds: float, is_done: Callable[[], object]) -> None:
    deadline = time.monotonic() + seconds
    while True:
        reason = ""
        try:
            if is_done():
                return
        except MemberError as error:
            reason = f": {error}"
        if time.monotonic() > deadline:
            raise MemberError(f"waited {seconds} s for {subject}{reason}")
        time.sleep(0.5)


def parse_record(text: str) -> Json | None:
    """A power loss can leave half a record, which then counts as none."""
    try:
        record = json.loads(text)
    except ValueError:
        return None
    return record if isinstance(record, dict) else None


def read_record(path: Path) -> Json | None:
    try:
        return parse_record(path.read_text(encoding="utf-8", errors="replace"))
    except OSError:
        return None


def write_record(path: Path, record: Json) -> None:
    """Writes over the earlier text, which also works on a full disk. It returns when the record is on the disk."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT, 0o600)
    try:
        os.write(descriptor, json.dumps(record).encode().ljust(max(512, os.fstat(descriptor).st_size)))
        os.fdatasync(descriptor)
    finally:
        os.close(descriptor)


def age_of(path: Path) -> float | None:
    try:
        return time.time() - path.stat().st_mtime
    except FileNotFoundError:
        return None


def is_copy_of_machine() -> bool:
    """The same rule as `is_other_machine` in install.sh, which writes this record."""
    try:
        digest, *address = Path("/var/lib/rancher-gen/machine").read_text(encoding="utf-8").split()
    except (OSError, ValueError):
        return False
    if address and address[0] not in run(["ip", "-o", "address", "show", "to", address[0]]):
        return True
    machine_id = Path("/etc/machine-id").read_text(encoding="utf-8").strip()
    return hashlib.sha256(f"rancher-gen\0{machine_id}\0".encode()).hexdigest() != digest


def server_state() -> str:
    """Returns the last word of PostgreSQL's lock file, such as `ready` or `stopping`."""
    try:
        return "".join((DATA / "postmaster.pid").read_text(encoding="utf-8").split()[-1:])
    except FileNotFoundError:
        return ""


def free_bytes() -> int:
    return shutil.disk_usage(DATA.parent).free


def time_in_words(seconds: float) -> str:
    return time.strftime("%F %T UTC", time.gmtime(seconds))


def log(text: str) -> None:
    print(text, flush=True)
