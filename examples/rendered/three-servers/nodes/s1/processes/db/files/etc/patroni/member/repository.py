"""The calls of pgBackRest. Rendered by rancher-gen.

Its settings are variables of its process, so no file and no command line has a secret. Each archive is a stanza.
"""

import ctypes
import json
import os
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from node import DATA, MARKS, PLAIN_VARIABLES, PORT, SETTINGS, SOCKETS, Json, MemberError, run

ARCHIVE: Json = SETTINGS["archive"] or {}
SECRETS = Path("/etc/patroni/archive")
# pgBackRest needs an absolute path, and the file can have one in the home folder of the SFTP account.
SFTP_HOME = MARKS / "sftp-home"
# This is the order of libssh2, so that ssh records the key that pgBackRest asks for.
HOST_KEY_ALGORITHMS = "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,ssh-ed25519,rsa-sha2-512,rsa-sha2-256"
ANSWER_SECONDS = 300
# The exit code of `repo-get --ignore-missing`. Errors begin at 25.
IGNORED_MISSING_FILE = 1


def secret(file: str) -> str:
    """An empty machine has no file yet, so install.sh passes the values."""
    return os.environ.get(ARCHIVE["secrets"][file]) or (SECRETS / file).read_text(encoding="utf-8")


def sftp_account() -> str:
    return f"{ARCHIVE['user']}@{ARCHIVE['host']}"


def known_host() -> Path:
    return Path(f"/var/lib/pgbackrest/known-host-{ARCHIVE['host']}-{ARCHIVE['port']}")


def run_sftp(key_file: str, line: str) -> str:
    """The first login also trusts the host key that it sees."""
    options = ["BatchMode=yes", "IdentitiesOnly=yes", "ConnectTimeout=10", "LogLevel=ERROR", f"HostKeyAlgorithms={HOST_KEY_ALGORITHMS}"]
    options += ["StrictHostKeyChecking=accept-new", "HashKnownHosts=no", "GlobalKnownHostsFile=/dev/null", f"UserKnownHostsFile={known_host()}"]
    command = ["sftp", "-b", "-", "-i", key_file, "-P", str(ARCHIVE["port"]), *(f"-o{option}" for option in options), sftp_account()]
    return run(command, seconds=20, text=f"{line}\n")


def sftp_home(key_file: str) -> str:
    if SFTP_HOME.exists() and known_host().exists():
        known_account, _, home = SFTP_HOME.read_text(encoding="utf-8").partition("\n")
        if known_account == sftp_account() and home:
            return home
    home = run_sftp(key_file, "pwd").rpartition("Remote working directory: ")[2].strip()
    SFTP_HOME.write_text(f"{sftp_account()}\n{home}", encoding="utf-8")
    return home


def sftp_options(key_file: str) -> Json:
    path = os.path.normpath(os.path.join(sftp_home(key_file), ARCHIVE["path"]))
    return {
        "repo1-type": "sftp",
        "repo1-path": path,
        "repo1-sftp-host": ARCHIVE["host"],
        "repo1-sftp-host-port": ARCHIVE["port"],
        "repo1-sftp-host-user": ARCHIVE["user"],
        "repo1-sftp-private-key-file": key_file,
        "repo1-sftp-host-key-hash-type": "sha256",
        "repo1-sftp-known-host": known_host(),
    }


def s3_options() -> Json:
    return {
        "repo1-type": "s3",
        "repo1-path": ARCHIVE["path"],
        "repo1-s3-endpoint": ARCHIVE["host"],
        "repo1-storage-port": ARCHIVE["port"],
        "repo1-s3-bucket": ARCHIVE["bucket"],
        "repo1-s3-region": ARCHIVE["region"],
        "repo1-s3-uri-style": "path",
        "repo1-s3-key": secret("access-key-id"),
        "repo1-s3-key-secret": secret("secret-access-key"),
    }


class Repository:
    def __init__(self, storage: Json) -> None:
        self.storage = storage
        options = {
            **storage,
            "config": "/dev/null",
            "repo1-cipher-type": "aes-256-cbc",
            "repo1-cipher-pass": secret("password"),
            "repo1-bundle": "y",
            "repo1-retention-full-type": "time",
            "repo1-retention-full": ARCHIVE["keep-days"],
            "pg1-path": DATA,
            "pg1-port": PORT,
            "pg1-socket-path": SOCKETS,
            "pg1-user": "postgres",
            "compress-type": "zst",
            "compress-level": 1,
            "start-fast": "y",
            "io-timeout": 20,
            "archive-timeout": ANSWER_SECONDS,
            "lock-path": MARKS,
            "spool-path": MARKS / "spool",
            "log-level-file": "off",
            "log-level-console": "off",
            "log-level-stderr": "error",
            "log-timestamp": "n",
        }
        self.variables = {f"PGBACKREST_{name.upper().replace('-', '_')}": str(value) for name, value in options.items()}

    def call(self, *words: str, seconds: float | None = ANSWER_SECONDS) -> str:
        return run(["pgbackrest", *words], self.variables, seconds)

    def stanzas(self) -> list[Json]:
        # `info` prints its errors as a status, and takes a storage that it cannot list for an empty one.
        self.files("")
        # The status for a wrong password quotes the bytes that it has decrypted, with their control characters.
        return list(json.loads(self.call("info", "--output=json"), strict=False))

    def archives(self) -> dict[str, list[Json]]:
        """Returns the base backups of each archive that this major version can read, the oldest first."""
        archives = {}
        for stanza in self.stanzas():
            status = stanza["repo"][0]["status"]
            if re.search(r"CryptoError|FormatError", status["message"]):
                password = ARCHIVE["secrets"]["password"]
                raise MemberError(
                    f"{password} does not open the archive {stanza['name']}. Finish the deployment that changes it, "
                    "or move that archive's folders away"
                )
            if status["code"] == 99:
                raise MemberError(status["message"])
            if any(database["version"] == str(SETTINGS["major"]) for database in stanza["db"]):
                archives[stanza["name"]] = stanza["backup"]
        return archives

    def files(self, folder: str) -> dict[str, str]:
        """Returns the paths by the names of their files. A long list takes any time, and `io-timeout` ends a hung one."""
        words = ["--recurse", folder] if folder else []
        paths = self.call("repo-ls", *words, seconds=None).splitlines()
        # In a versioned bucket, SeaweedFS takes a folder for a file. The list of the newest versions is right.
        if paths == ["."] and "bucket" in ARCHIVE:
            tomorrow = time.strftime("%F %T+00", time.gmtime(time.time() + 86400))
            paths = self.call("repo-ls", *words, "--repo=1", f"--repo-target-time={tomorrow}", seconds=None).splitlines()
        return {path.rpartition("/")[2]: f"{folder}/{path}" for path in paths}

    def read(self, path: str, most_bytes: int) -> bytes:
        """Unlike `archive-get`, this needs no data of the same database on this node."""
        content = get_file(path, self.variables)
        return decompress(content, most_bytes) if path.endswith(".zst") else content

    def read_encrypted(self, path: str) -> bytes:
        """Returns nothing for a missing file."""
        return get_file(path, {name: value for name, value in self.variables.items() if "_CIPHER_" not in name}, "--ignore-missing")


def get_file(path: str, variables: dict[str, str], *options: str) -> bytes:
    try:
        command = ["pgbackrest", "repo-get", *options, path]
        result = subprocess.run(command, env={**PLAIN_VARIABLES, **variables}, capture_output=True, timeout=ANSWER_SECONDS, check=False)
    except subprocess.TimeoutExpired as error:
        raise MemberError(f"the storage has not sent {path} in time") from error
    if result.returncode not in (0, IGNORED_MISSING_FILE):
        raise MemberError(result.stderr.decode(errors="replace").strip())
    return result.stdout


def decompress(packed: bytes, most_bytes: int) -> bytes:
    """The library comes with pgBackRest, and the program `zstd` does not."""
    function = ctypes.CDLL("libzstd.so.1").ZSTD_decompress
    function.restype = ctypes.c_ssize_t
    content = ctypes.create_string_buffer(most_bytes)
    size = function(content, ctypes.c_size_t(most_bytes), packed, ctypes.c_size_t(len(packed)))
    if size < 0:
        raise MemberError("a file of the archive is damaged")
    return content.raw[:size]


@contextmanager
def open_repository() -> Iterator[Repository]:
    if not ARCHIVE:
        raise MemberError("this database has no `archive`")
    if "bucket" in ARCHIVE:
        yield Repository(s3_options())
        return
    with tempfile.NamedTemporaryFile("w", dir=MARKS, prefix="ssh-key-") as key_file:
        print(secret("ssh-key").strip(), file=key_file, flush=True)
        yield Repository(sftp_options(key_file.name))
