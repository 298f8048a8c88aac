"""Converts a file of pg_dump into a dump that a restore can load. Rendered by rancher-gen."""

import contextlib
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator

from node import PLAIN_VARIABLES, PROGRAMS, SERVICE, SETTINGS, MemberError

# The owner of each database.
OWNERS: dict[str, str] = SETTINGS["databases"]
# The objects of a dump without owners belong to this role, until the load gives them to the user. So the user never is a superuser.
LOADER = '"rancher-gen restore"'
# Only a superuser can own these, or their functions in C.
OF_SUPERUSER = {b"EXTENSION", b"EVENT TRIGGER", b"FOREIGN DATA WRAPPER", b"PUBLICATION", b"SUBSCRIPTION"}
ENTRY = re.compile(rb"-- (?:Data for )?Name: (.*); Type: ([A-Z ]+); Schema: .*; Owner: ")
OF_DATABASE = re.compile(rb"(CREATE|ALTER|DROP|COMMENT ON|(GRANT|REVOKE) .* ON|ALTER ROLE .* IN) DATABASE .*;$")


def target_of(named: str | None) -> str:
    if named in OWNERS:
        return str(named)
    if len(OWNERS) == 1:
        return next(iter(OWNERS))
    if not OWNERS:
        raise MemberError(f"{SERVICE} has no `users`, so no database could get the file")
    raise MemberError(f"the file has to name one of {', '.join(OWNERS)}. Make it with `pg_dump --create` or `-Fc`, of a database with that name")


def beginning(database: str) -> str:
    return f"""\\connect template1
select 'create role {LOADER} superuser' where not exists (select from pg_roles where rolname = '{LOADER[1:-1]}') \\gexec
select 'create role "{OWNERS[database]}"' where not exists (select from pg_roles where rolname = '{OWNERS[database]}') \\gexec
select format('drop database %I', datname) from pg_database where datname ~ '^restoring-[0-9]+$' \\gexec
create database "restoring-1" template template0 locale '{SETTINGS["locale"]}' owner "{OWNERS[database]}";
revoke all on database "restoring-1" from public;
\\connect restoring-1
-- The database {database}
"""


def ending(database: str) -> str:
    """`reassign owned` locks all its objects in one transaction, so the numerous kinds change their owner one by one first."""
    return f"""reset role;
select format('alter %s %s owner to %I', type, identity, '{OWNERS[database]}') from pg_shdepend, pg_identify_object(classid, objid, 0)
where deptype = 'o' and refobjid = '{LOADER}'::regrole and dbid = (select oid from pg_database where datname = current_database())
and type in ('table', 'view', 'materialized view', 'foreign table', 'sequence', 'function', 'procedure', 'large object')
order by type = 'sequence' \\gexec
reassign owned by {LOADER} to "{OWNERS[database]}";
drop owned by {LOADER};
set client_min_messages = error; analyze;
\\connect template1
drop role {LOADER};
"""


def convert(lines: Iterable[bytes]) -> Iterator[bytes]:
    """Yields the text of one database, so that it loads under another name. The caller appends the exchange of the names."""
    named, database = None, None
    head: list[bytes] = []
    is_row = is_complete = False
    kind = b""
    for line in lines:
        if is_row:
            is_row = line.rstrip(b"\r\n") != b"\\."
            yield line
            continue
        text = line.rstrip(b"\r\n")
        is_complete = is_complete or text == b"-- PostgreSQL database dump complete"
        if text.startswith(b"-- PostgreSQL database cluster dump"):
            raise MemberError("this is a file of pg_dumpall. Dump each database with pg_dump")
        entry = ENTRY.match(text)
        if entry:
            kind = entry[2]
            if kind == b"DATABASE":
                named = entry[1].decode(errors="replace")
        if text.startswith(b"\\connect ") or OF_DATABASE.match(text):
            continue
        is_of_database = kind.startswith(b"DATABASE") or (entry is not None and entry[1].startswith(b"DATABASE "))
        if database is None and (is_complete or (entry and not is_of_database)):
            database = target_of(named)
            yield beginning(database).encode()
            yield from head
        if database is None:
            head.append(line)
            if len(head) > 100_000:
                break
            continue
        if entry:
            yield b"reset role;\n" if kind in OF_SUPERUSER else f"set role {LOADER};\n".encode()
        is_row = text.startswith(b"COPY ") and text.endswith(b" FROM stdin;")
        yield line
    if database is None or not is_complete:
        raise MemberError("it is cut off, or is not the output of pg_dump for one database, as text or with -Fc")
    yield ending(database).encode()


@contextlib.contextmanager
def text_of_input() -> Iterator[Iterable[bytes]]:
    """The standard input is a file, as text or in the custom format."""
    with open(0, "rb", buffering=0, closefd=False) as file:
        is_custom = file.read(5) == b"PGDMP"
        file.seek(0)
    if not is_custom:
        yield sys.stdin.buffer
        return
    # This format keeps the owners and their rights despite the options of pg_dump.
    command = [str(PROGRAMS / "pg_restore"), "--create", "--no-owner", "--no-privileges", "--file=-"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, env=PLAIN_VARIABLES) as process:
        yield process.stdout or []


def convert_input() -> None:
    with text_of_input() as lines:
        sys.stdout.buffer.writelines(convert(lines))
