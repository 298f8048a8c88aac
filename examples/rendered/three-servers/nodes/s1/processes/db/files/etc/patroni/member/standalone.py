"""A PostgreSQL that runs without Patroni, for a dump or as a copy. Rendered by rancher-gen."""

from collections.abc import Mapping
from pathlib import Path

from node import PORT, PROGRAMS, MemberError, run

# Such a server has no network port, and follows no leader.
WITHOUT_NETWORK = {"listen_addresses": "", "port": PORT, "ssl": "off", "primary_conninfo": ""}


def prepare_options(hba_file: Path, settings: Mapping[str, object]) -> str:
    """Writes `hba_file`, which admits only local users, and returns the argument `--options` of pg_ctl."""
    hba_file.write_text("local all all peer\n", encoding="utf-8")
    all_settings = {**WITHOUT_NETWORK, "hba_file": hba_file, **settings}
    return "--options=" + " ".join(f"--{name}='{value}'" for name, value in all_settings.items())


def control(folder: Path, *words: str, variables: dict[str, str] | None = None) -> None:
    run([PROGRAMS / "pg_ctl", *words, "--silent", "--timeout=86400", f"--pgdata={folder / 'data'}"], variables)


def is_running(folder: Path) -> bool:
    try:
        control(folder, "status")
    except MemberError:
        return False
    return True
