"""The work of a member of a database with `placement` that Patroni leaves to others. Rendered by rancher-gen.

    dump DATABASE     print a dump of this member, also if it is the last one
    remove-copy       stop and remove the copy of `rancher-gen restore --beside`
    pgbackrest WORDS  run pgBackRest on the storage of the archive

Patroni, PostgreSQL, systemd and install.sh call the other actions.
"""

import json
import subprocess
import sys
import time
from pathlib import Path

import archive
import conversion
import dumps
import fence
import lead
import locales
import monitor
import password
import recovery
import report
import room
from node import PLAIN_VARIABLES, SERVICE, MemberError, become_postgres, log, read_record
from repository import open_repository


def parse_time(word: str) -> float | None:
    return None if word == "latest" else int(word) / 1_000_000


def list_spans() -> None:
    own = archive.own_names(read_record(archive.RECORD))
    with open_repository() as repository:
        for span in archive.all_spans(repository, repository.archives()):
            # A restore first commits a transaction, and sends the rest of the log.
            if span.is_open:
                span.last_commit = time.time()
            print(json.dumps({**span.as_json(), "is-own": span.archive in own}))


def call_pgbackrest(words: list[str]) -> None:
    with open_repository() as repository:
        variables = {**PLAIN_VARIABLES, **repository.variables, "PGBACKREST_LOG_LEVEL_CONSOLE": "warn"}
        if subprocess.run(["pgbackrest", *words], env=variables, check=False).returncode != 0:
            raise MemberError("pgbackrest has failed")


def close_archive() -> None:
    """The data that a restore sets aside has all writes, so a storage that fails does not stop it."""
    if archive.open_record() and lead.leads():
        try:
            archive.flush()
        except MemberError as error:
            log(f"note: the archive of {SERVICE} lacks the last writes before the restore: {error}")


def perform(words: list[str]) -> None:
    match words:
        case ["monitor"]:
            monitor.run_forever()
        case ["before-crash-recovery"]:
            fence.before_crash_recovery()
        case ["before-promotion"]:
            fence.before_promotion()
        case ["before-rewind"]:
            fence.before_rewind()
            archive.configure_rewind()
        case ["report"]:
            report.print_all()
        case ["take-lead", *options]:
            lead.take(accepts_loss=options == ["accepting-loss"])
        case ["choose"]:
            lead.choose()
        case ["await-lead"]:
            lead.await_lead()
        case ["await-copy"]:
            lead.await_copy()
        case ["pgbackrest-push", path]:
            archive.push(path)
        case ["examine" | "back-up" as action]:
            archive.examine(is_scheduled=action == "back-up")
        case ["forget-vanished"]:
            archive.forget_vanished()
        case ["check"]:
            recovery.check()
        case ["password", "check" | "add" | "retire" as action]:
            password.perform(action)
        case ["spans"]:
            list_spans()
        case ["close-archive"]:
            close_archive()
        case ["stage", name, target]:
            recovery.stage(name, parse_time(target))
        case ["stage-folder", path]:
            recovery.stage_folder(Path(path))
        case ["exchange", path]:
            recovery.exchange(Path(path))
        case ["check-room"]:
            room.expect_for_copy_of_leader()
        case ["set-aside", path]:
            recovery.set_aside(Path(path))
        case ["start-copy", name, target]:
            recovery.start_copy(name, parse_time(target))
        case ["remove-copy"]:
            room.remove(room.COPY)
        case ["dump", database]:
            dumps.dump(database)
        case ["convert"]:
            conversion.convert_input()
        case ["pgbackrest", *arguments]:
            call_pgbackrest(arguments)
        case _:
            raise MemberError(__doc__)


if __name__ == "__main__":
    try:
        if sys.argv[1:] == ["create-locales"]:
            locales.create()
        else:
            become_postgres()
            perform(sys.argv[1:])
    except (MemberError, OSError) as problem:
        sys.exit(str(problem))
