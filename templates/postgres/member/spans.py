"""Finds the times to which an archive can return, from the files that the storage really has. Rendered by rancher-gen."""

import re
import subprocess
import tempfile
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from node import MEBIBYTE, PLAIN_VARIABLES, PROGRAMS, Json
from positions import parse_history
from repository import Repository

SEGMENT_BYTES = 16 * MEBIBYTE
SEGMENT = re.compile("[0-9A-F]{24}")


@dataclass
class Span:
    """Base backups, and the log without a gap from the first of them on."""

    archive: str
    timeline: int
    backups: list[Json]
    segments: list[str]
    # True if the running database still adds to it.
    is_open: bool = False
    last_commit: float = 0

    @property
    def start(self) -> float:
        return usable_from(self.backups[0])

    @property
    def end(self) -> float:
        # The writes in the rest of a base backup's last second are in a later segment.
        return max(self.start, float(self.backups[-1]["timestamp"]["stop"]), self.last_commit)

    def as_json(self) -> Json:
        return {"archive": self.archive, "start": int(self.start), "end": int(self.end), "is-open": self.is_open, "last": self.segments[-1]}


def usable_from(backup: Json) -> float:
    # pgBackRest drops the fraction of the second.
    return float(backup["timestamp"]["stop"] + 1)


def segment_name(timeline: int, number: int) -> str:
    return f"{timeline:08X}{number >> 8:08X}{number & 0xFF:08X}"


def number_of(segment: str) -> int:
    return int(segment[8:16], 16) << 8 | int(segment[16:24], 16)


def timeline_of(file: str) -> int:
    return int(file[:8], 16)


def name_on_path(number: int, timeline: int, forks: dict[int, int]) -> str:
    """`forks` has the ends of the earlier timelines. The segment in which one ends is complete only on the next one."""
    earlier = [known for known, lsn in forks.items() if number < lsn // SEGMENT_BYTES]
    return segment_name(min(earlier, default=timeline), number)


def goes_beyond(files: Collection[str], timeline: int, lsn: int) -> bool:
    """True if an archive has a later timeline, or the end of the segment in which a member has stopped."""
    end = segment_name(timeline, lsn // SEGMENT_BYTES)
    return any(file[:24] >= end for file in files if is_segment(file)) or any(timeline_of(file) > timeline for file in files if file.endswith(".history"))


def start_of_backlog(waiting: Collection[str], lsn: int) -> int:
    """Returns the number of the segment from which a leader still has to send all its log.

    Much older segments can wait too, such as those from before `archive_mode`. They close no later gap.
    """
    numbers = {number_of(name) for name in waiting}
    start = lsn // SEGMENT_BYTES
    while start - 1 in numbers:
        start -= 1
    return start


def is_segment(file: str) -> bool:
    """A complete segment has its checksum after a hyphen."""
    return bool(SEGMENT.match(file)) and file[24:25] == "-" and not file.endswith(".tmp")


def connect(archive: str, backups: list[Json], stored: set[str], timeline: int, forks: dict[int, int]) -> list[Span]:
    """Follows the log from each base backup along the newest timeline."""
    spans: list[Span] = []
    for backup in backups:
        first, last = backup["archive"]["start"], backup["archive"]["stop"]
        if name_on_path(number_of(last), timeline, forks) != last:
            continue
        if spans and number_of(last) <= number_of(spans[-1].segments[-1]):
            spans[-1].backups.append(backup)
            continue
        segments: list[str] = []
        while (name := name_on_path(number_of(first) + len(segments), timeline, forks)) in stored:
            segments.append(name)
        if last in segments:
            spans.append(Span(archive, timeline, [backup], segments))
    return spans


def last_commit(repository: Repository, span: Span, paths: dict[str, str]) -> float:
    """Recovery to a time has to find a later transaction. The time of a file says nothing about that."""
    for segment in reversed(span.segments):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, segment)
            path.write_bytes(repository.read(paths[segment], SEGMENT_BYTES))
            # It fails at the end of the segment.
            command = [str(PROGRAMS / "pg_waldump"), "--rmgr=Transaction", str(path)]
            printed = subprocess.run(command, env=PLAIN_VARIABLES, capture_output=True, text=True, errors="replace", check=False).stdout
        times = re.findall(r"desc: (?:COMMIT|ABORT) (\S+ \S+) UTC", printed)
        if times:
            return datetime.fromisoformat(f"{times[-1]}+00:00").timestamp()
    return 0


def find(repository: Repository, archive: str, backups: list[Json], unarchived: int | None) -> list[Span]:
    """Returns the spans of an archive, the oldest first. `unarchived` is the next segment of a leader that adds to it."""
    if not backups:
        return []
    files = repository.files(f"archive/{archive}")
    segments = {file[:24]: path for file, path in files.items() if is_segment(file)}
    histories = {timeline_of(file): path for file, path in files.items() if file.endswith(".history")}
    timeline = max([*histories, *(timeline_of(backup["archive"]["stop"]) for backup in backups)])
    history = repository.read(histories[timeline], SEGMENT_BYTES).decode(errors="replace") if timeline in histories else ""
    spans = connect(archive, backups, set(segments), timeline, parse_history(history.splitlines()))
    for span in spans:
        span.is_open = unarchived is not None and number_of(span.segments[-1]) + 1 >= unarchived
        span.last_commit = last_commit(repository, span, segments)
    return spans
