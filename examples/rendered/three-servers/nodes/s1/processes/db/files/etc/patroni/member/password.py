"""Gives the archives a new password. Rendered by rancher-gen.

The password encrypts only archive.info and backup.info, which have the keys of all other files. Each has a copy, which
pgBackRest reads if it cannot read the first file. So two passwords work while the two files differ, and the log has no gap.
"""

import base64
import fcntl
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

import upload
from node import MARKS, PLAIN_VARIABLES, MemberError
from repository import Repository, open_repository, secret


@dataclass
class InfoFile:
    path: str
    # Both are None if the file is missing or damaged, or if no known password opens it.
    password: str | None = None
    text: bytes | None = None


def cipher(direction: str, password: str, content: bytes) -> bytes:
    """This is the format of pgBackRest. A failure returns nothing."""
    command = ["openssl", "enc", direction, "-aes-256-cbc", "-md", "sha1", "-pass", "env:PASSWORD"]
    result = subprocess.run(command, input=content, env={**PLAIN_VARIABLES, "PASSWORD": password}, capture_output=True, check=False)
    return result.stdout if result.returncode == 0 else b""


def decrypt(path: str, content: bytes, passwords: list[str]) -> InfoFile:
    for password in passwords:
        # One wrong password in 256 gives no error.
        text = cipher("-d", password, content)
        if text.startswith(b"[backrest]\n") and b"\nbackrest-checksum=" in text:
            return InfoFile(path, password, text)
    return InfoFile(path)


def info_pairs(repository: Repository, passwords: list[str]) -> Iterator[list[InfoFile]]:
    for stanza in repository.stanzas():
        for kind in ("archive", "backup"):
            path = f"{kind}/{stanza['name']}/{kind}.info"
            contents = {name: repository.read_encrypted(name) for name in (path, f"{path}.copy")}
            if any(contents.values()):
                yield [decrypt(name, content, passwords) for name, content in contents.items()]


def check(repository: Repository, passwords: list[str]) -> None:
    """install.sh reads these lines."""
    for pair in info_pairs(repository, passwords):
        working = {file.password for file in pair if file.password}
        if passwords[0] not in working:
            print("opens with another" if working else "opens with none")


def rewrite(repository: Repository, pair: list[InfoFile], wanted: str, is_only_one: bool) -> None:
    """One file is always whole. The source is written last, when the other file is proven."""
    source, other = pair if pair[0].text else reversed(pair)
    if source.text is None:
        raise MemberError(f"no known password opens {pair[0].path}")
    if not is_only_one and wanted in (source.password, other.password):
        return
    content = cipher("-e", wanted, source.text)
    if not content:
        raise MemberError("openssl cannot encrypt")
    for file in [other, source] if is_only_one else [other]:
        if (file.password, file.text) != (wanted, source.text):
            upload.put(repository, file.path, content)
            if decrypt(file.path, repository.read_encrypted(file.path), [wanted]).text != source.text:
                raise MemberError(f"the storage has not kept {file.path}")


def perform(action: str) -> None:
    """`action` is `check`, `add` or `retire`. Standard input has the other passwords that an archive can have, in Base64."""
    wanted = secret("password")
    passwords = [wanted, *(base64.b64decode(line).decode() for line in sys.stdin)]
    with open_repository() as repository:
        if action == "check":
            check(repository, passwords)
            return
        # A base backup writes backup.info at its end, with the password of its start.
        with (MARKS / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for pair in info_pairs(repository, passwords):
                rewrite(repository, pair, wanted, is_only_one=action == "retire")
            # This is the proof that pgBackRest agrees.
            repository.archives()
