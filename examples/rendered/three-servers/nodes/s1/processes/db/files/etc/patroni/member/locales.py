"""Gives this node the locales that its databases can have. Rendered by rancher-gen."""

from pathlib import Path

from node import SETTINGS, MemberError, run

# The official images of PostgreSQL use it, and so do their dumps.
OF_IMAGES = "en_US.UTF-8"


def create() -> None:
    """Each one is a folder. A running server would not see a new entry in the archive of the system, which `locale-gen` also replaces."""
    for locale in sorted({OF_IMAGES, SETTINGS["locale"]} - {"C.UTF-8"}):
        language = locale.removesuffix(".UTF-8")
        folder, source = Path(f"/usr/lib/locale/{language}.utf8"), Path("/usr/share/i18n/locales", language)
        # Without the package `locales`, the node has `locales-all`.
        if not source.exists():
            continue
        # A new C library can need another format. A power loss can leave empty files, so this mark follows them to the disk.
        built = folder / "is-complete"
        if built.exists() and built.stat().st_mtime > source.stat().st_ctime:
            continue
        try:
            run(["localedef", "--no-archive", "--inputfile", language, "--charmap", "UTF-8", folder])
            run(["sync", "--file-system", folder])
        except MemberError as error:
            raise MemberError(f"the locale {locale} cannot be created: {error}") from error
        built.touch()
