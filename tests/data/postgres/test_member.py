"""The decisions of the program beside Patroni. tests/tools/member.rs puts its modules on the path."""

import contextlib
import dataclasses
import json
import random
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import conversion
import delay
import fence
import monitor
import node
import recovery
import setup
import spans
from node import MemberError
from positions import Member


def member(name, lsn, timeline=1, forks=None):
    return Member(name=name, system="1", leads=False, timeline=timeline, lsn=lsn, forks=forks or {}, record=None)


def record(lsn, holders=("s1", "s2"), timeline=1, inherited=None):
    return {"system": "1", "timeline": timeline, "lsn": lsn, "leader": holders[0], "holders": list(holders), "inherited": inherited}


def shared_table(name: str) -> Any:
    return json.loads((Path(__file__).parent.parent / "decisions" / name).read_text(encoding="utf-8"))


def is_copy(case: dict[str, Any], folder: Path) -> bool:
    """Runs `is_copy_of_machine` with the files of a case in a folder."""
    def show_address(command: list[str]) -> str:
        return f"2: eth0 inet {command[-1]}/24" if command[-1] in case["addresses"] else ""

    if case["record"] is not None:
        (folder / "machine").write_text(case["record"], encoding="utf-8")
    (folder / "machine-id").write_text(case["machine-id"] + "\n", encoding="utf-8")
    with mock.patch("node.Path", lambda path: folder / Path(path).name), mock.patch("node.run", show_address):
        return node.is_copy_of_machine()


class Machine(unittest.TestCase):
    def test_a_machine_with_another_address_or_id_is_a_copy(self) -> None:
        for case in shared_table("machine-copies.json"):
            with tempfile.TemporaryDirectory() as folder:
                self.assertEqual(is_copy(case, Path(folder)), case["is-copy"], case["name"])


class Fence(unittest.TestCase):
    def test_only_a_member_with_all_confirmed_writes_leads(self) -> None:
        table = shared_table("confirmed-writes.json")
        for case in table["cases"]:
            # The first member asks.
            own, *peers = (member(name, ends[-1][1], ends[-1][0], dict(ends[:-1])) for name, ends in case["members"].items())
            leader = fence.rightful_leader(own, peers, table["record"], case["is-synchronous"])
            self.assertEqual(leader and leader.name, case["leader"], case["name"])

    def test_no_leader_lacks_the_record(self):
        numbers = random.Random(1)
        for _ in range(2000):
            names = numbers.sample(["s1", "s2", "s3"], numbers.randint(1, 3))
            own, *peers = (member(name, numbers.randint(97, 103)) for name in names)
            leader = fence.rightful_leader(own, peers, record(100), numbers.random() < 0.5)
            self.assertTrue(leader is None or leader.lsn >= 100, (own, peers))

    def test_a_disk_has_gone_back_if_another_member_has_its_later_record(self):
        of_successor = record(200, ("s2", "s3"), timeline=2, inherited=record(100))
        for own, others, expected in [
            (record(100), [record(100), None], False),
            (record(100), [record(90)], False),
            (record(90), [record(100)], True),
            (None, [record(100)], True),
            (record(100), [of_successor], False),
            (record(90), [of_successor], True),
        ]:
            self.assertEqual(fence.has_gone_back(own, others), expected, (own, others))

    def test_only_a_copy_confirms_a_write_of_a_leader_that_waits(self):
        replica = {"name": "s2", "flushed": 90, "replayed": 80}
        for state, expected in [
            ({"waits": True, "replica": replica}, (90, ["s1", "s2"])),
            ({"waits": True, "replica": {**replica, "flushed": monitor.PAGE_BYTES}}, (80, ["s1", "s2"])),
            ({"waits": True, "replica": None}, (0, ["s1"])),
            ({"waits": False, "replica": None}, (100, ["s1"])),
        ]:
            self.assertEqual(monitor.confirmed_end(member("s1", 100), state), expected)


def segment(text):
    timeline, number = text.split(":")
    return spans.segment_name(int(timeline), int(number))


class Spans(unittest.TestCase):
    def test_a_span_is_a_base_backup_and_its_log_without_a_gap(self):
        # A segment is TIMELINE:NUMBER, and each backup lies within one. Timeline 1 ends in the segment `fork`.
        for backups, stored, fork, expected in [
            ("1:2", "1:1 1:2 1:3", None, ["1:2 1:3"]),
            ("1:2 1:3", "1:2 1:3 1:4", None, ["1:2 1:3 1:4"]),
            ("1:2", "1:2 1:4", None, ["1:2"]),
            ("1:2 1:5", "1:2 1:3 1:5 1:6", None, ["1:2 1:3", "1:5 1:6"]),
            ("1:2", "1:3", None, []),
            ("1:255", "1:255 1:256", None, ["1:255 1:256"]),
            ("1:2", "1:2 1:3 2:3 2:4", 3, ["1:2 2:3 2:4"]),
            ("1:2", "1:2 1:3 2:4", 3, ["1:2"]),
            # The former leader has made the second backup after the fork.
            ("1:2 1:4", "1:2 1:3 1:4 2:3", 3, ["1:2 2:3"]),
        ]:
            made = [{"archive": {"start": segment(text), "stop": segment(text)}} for text in backups.split()]
            forks = {1: fork * spans.SEGMENT_BYTES + 100} if fork else {}
            found = spans.connect("a", made, set(map(segment, stored.split())), 2 if fork else 1, forks)
            self.assertEqual([span.segments for span in found], [list(map(segment, text.split())) for text in expected], stored)

    def test_a_span_ends_before_the_writes_that_follow_a_base_backup_in_its_last_second(self):
        for stops, last_commit, expected in [([100, 200], 200.4, 200.4), ([100, 200], 150, 200), ([100], 101.2, 101.2), ([100], 0, 101)]:
            backups = [{"timestamp": {"stop": stop}} for stop in stops]
            self.assertEqual(spans.Span("a", 1, backups, [], last_commit=last_commit).end, expected, stops)

    def test_only_the_segments_just_before_the_open_one_continue_a_span(self):
        # The leader writes the segment 2:9.
        for waiting, expected in [("", 9), ("2:8", 8), ("1:7 2:8", 7), ("1:1 1:2", 9), ("1:1 2:8 2:9", 8)]:
            self.assertEqual(spans.start_of_backlog(list(map(segment, waiting.split())), 9 * spans.SEGMENT_BYTES + 100), expected, waiting)

    def test_an_archive_that_goes_on_after_a_member_has_another_history(self):
        # The member has stopped inside the segment 2:5.
        for stored, expected in [("1:3 2:4", False), ("1:6 2:4", False), ("2:5", True), ("2:6", True), ("3:4", True)]:
            files = [f"{segment(text)}-checksum.zst" for text in stored.split()] + ["00000002.history", "archive.info"]
            self.assertEqual(spans.goes_beyond(files, 2, 5 * spans.SEGMENT_BYTES + 100), expected, stored)
        self.assertTrue(spans.goes_beyond(["00000003.history"], 2, 100))


DUMP = b"""SET client_encoding = 'UTF8';
-- Name: notes; Type: TABLE; Schema: public; Owner: -
CREATE TABLE public.notes (text text);
-- Data for Name: notes; Type: TABLE DATA; Schema: public; Owner: -
COPY public.notes (text) FROM stdin;
DROP DATABASE shop;
-- Name: x; Type: EXTENSION; Schema: -; Owner: -
\\.
-- PostgreSQL database dump complete
"""


def converted(text):
    return b"".join(conversion.convert(text.splitlines(keepends=True)))


class Delay(unittest.TestCase):
    def test_the_log_is_followed_only_through_segments_with_a_receipt(self):
        # Timeline 1 ends in the segment `fork`.
        for known, stored, fork, expected in [
            ("1:2", "", None, "1:2"),
            ("1:2", "1:3 1:4 1:6", None, "1:4"),
            ("1:2", "1:3 2:4 2:5", 4, "2:5"),
            ("1:2", "2:4 2:5", 4, "1:2"),
            # The former leader has sent more than its successor has received.
            ("1:4", "2:5", 4, "1:3"),
            ("1:4", "2:4 2:5", 4, "2:5"),
        ]:
            own = member("s1", 0, 2, {1: fork * spans.SEGMENT_BYTES + 100}) if fork else member("s1", 0)
            self.assertEqual(delay.last_stored(own, segment(known), set(map(segment, stored.split()))), segment(expected), (known, stored))

    def test_a_time_counts_when_the_storage_has_all_log_before_it(self):
        # The monitor has closed 1:5 at the time 100, and nothing was written until 120.
        switch = delay.Switch(1, segment("1:5"), 100, "", complete_until=120, quiet_since=0)
        earlier = {"archive": "a", "last": segment("1:3"), "end": 70, "complete-until": 71}
        for name, examined, is_open, stored, expected in [
            ("a", "1:2", True, "1:4 1:5", (100, 120)),
            ("a", "1:2", True, "1:4", (70, 71)),
            ("a", "1:2", True, "1:5", (70, 71)),
            ("a", "1:5", True, "", (100, 120)),
            ("a", "1:3", False, "1:4 1:5", (70, 71)),
            ("b", "1:2", True, "1:4 1:5", (0, 71)),
        ]:
            of_archive = {"name": name, "spans": [{"is-open": is_open, "last": segment(examined)}]}
            progress = delay.next_progress(member("s1", 0), switch, of_archive, earlier, set(map(segment, stored.split())))
            self.assertEqual((progress["end"], progress["complete-until"]), expected, (name, examined, stored))

    def test_a_write_waits_at_most_half_a_minute_for_its_switch(self):
        timekeeper = delay.Timekeeper()
        for second, timeline, snapshot, is_sent, switches in [
            (0, 1, "1", True, True),
            (500, 1, "1", True, False),
            (502, 1, "2", True, False),
            (530, 1, "2", True, True),
            (560, 1, "3", False, False),
            (562, 1, "3", True, True),
            (564, 2, "3", True, True),
        ]:
            leader = dataclasses.replace(member("s1", 0, timeline), leads=True)
            with (
                mock.patch("positions.try_to_ask", return_value=leader),
                mock.patch("delay.sql", side_effect=[[snapshot], ["", snapshot, "segment"]]) as sql,
                mock.patch("archive.is_sent", return_value=is_sent),
                mock.patch("delay.publish"),
                mock.patch("time.monotonic", return_value=second),
            ):
                timekeeper.round()
            self.assertEqual(sql.call_count == 2, switches, second)


class Restore(unittest.TestCase):
    def test_it_goes_on_for_as_long_as_files_arrive(self):
        for counts, calls, succeeds in [([], 1, True), ([1000, 2000], 3, True), ([0], 1, False), ([1000, 1000], 2, False)]:
            repository = mock.Mock()
            repository.call.side_effect = [MemberError("sftp error [4]")] * len(counts) + [""]
            outcome = contextlib.nullcontext() if succeeds else self.assertRaises(MemberError)
            with mock.patch("recovery.count_files", side_effect=counts), outcome:
                recovery.unpack(repository, Path("/nowhere"), [])
            self.assertEqual(["--delta" in call.args for call in repository.call.mock_calls], [False] + [True] * (calls - 1), counts)


class Switchover(unittest.TestCase):
    def cluster(self, refusal):
        cluster = mock.Mock()
        cluster.leader.side_effect = [{"name": name, "host": name} for name in ("s1", "s1", "s2")]
        cluster.replicas.return_value = [{"role": "sync_standby"}]
        cluster.sql.return_value = "t"
        cluster.request.side_effect = setup.SetupError(refusal)
        return cluster

    def test_a_slow_one_is_awaited(self):
        cluster = self.cluster("Switchover status unknown")
        setup.switch_over(cluster, is_synchronous=True)
        self.assertEqual(cluster.leader.call_count, 3)

    def test_a_refused_one_fails(self):
        with self.assertRaisesRegex(setup.SetupError, "no good candidates"):
            setup.switch_over(self.cluster("no good candidates have been found"), is_synchronous=True)


class Dumps(unittest.TestCase):
    def test_rows_stay_as_they_are(self):
        rows = DUMP[DUMP.index(b"COPY") : DUMP.index(b"\\.\n")]
        self.assertIn(rows, converted(DUMP))

    def test_a_file_cannot_leave_its_temporary_database(self):
        head = b"-- Name: old; Type: DATABASE; Schema: -; Owner: -\nDROP DATABASE old;\nCREATE DATABASE old WITH TEMPLATE = template0;\n\\connect old\n"
        self.assertNotIn(b" old", converted(head + DUMP).replace(b"Name: old", b""))

    def test_another_file_is_refused(self):
        for text, reason in [
            (DUMP[:-40], "cut off"),
            (b"", "cut off"),
            (b"-- PostgreSQL database cluster dump\n" + DUMP, "pg_dumpall"),
        ]:
            with self.assertRaisesRegex(MemberError, reason):
                converted(text)


unittest.main()
