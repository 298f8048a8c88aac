"""Runs the rendered decisions.py on the tables that Rust's tests read too.

    check.py FOLDER_OF_DECISIONS_PY
"""
import json
import sys
from pathlib import Path

sys.path.insert(0, sys.argv[1])
decisions = __import__("decisions")


def table(name):
    return json.loads(Path(__file__).with_name(name).read_text())


def rows(changes):
    return [[one[key] for key in ("service", "folder", "old", "new")] for one in changes]


for case in table("data.json")["cases"]:
    old, new = ([tuple(row) for row in case[key]] for key in ("old", "new"))
    runs = {}
    for node, service in case["runs"]:
        runs.setdefault(node, []).append(service)
    assert rows(decisions.moves(old, new)) == case["moves"], case["name"]
    assert rows(decisions.stranded(old, new, runs)) == case["stranded"], case["name"]

for case in table("at-risk.json"):
    for node in case["nodes"]:
        node.setdefault("renamed", {})
    risks = decisions.at_risk(case["nodes"], case["interrupt"])
    found = {node: [[one["service"], one["node"]] for one in own] for node, own in risks.items() if own}
    assert found == case["at-risk"], case["name"]
    assert decisions.order(case["nodes"], case["interrupt"]) == case["order"], case["name"]

for case in table("service-of-container.json"):
    node = {"services": case["services"] + case["processes"], "renamed": case["renamed"]}
    assert decisions.service_of(node, case["reported"]) == case["service"], case["name"]

for output, code, expected in [
    ('healthy: a\nresult {"installed":true,"health":[["b",null]]}', 0, {"installed": True, "health": [["b", None]]}),
    ("result {}", 3, {"installed": False}),
    ('result {"installed":true,"health":[["b","no"]]}', 1, {"installed": True, "health": [["b", "no"]]}),
    ("", 3, {"installed": False}),
    ('result {"error":"broken"}', 1, {}),
    ('result {"installed":tr', 1, {}),
    ("", 2, {}),
    ("", 255, {}),
]:
    assert decisions.health_result(output, code) == expected, output

# db moves from a to b. Each row has the reports of the nodes, the options, and the only list of the decision that is not empty.
USED, LEFT = ({"installed": True, "data": [[kind, "db", "/srv/db"]]} for kind in ("used", "left"))
EMPTY, NEW = {"installed": True}, {"installed": False}
RECORD = {"nodes": {"a": "address of a", "b": "address of b"}, "data": ["a\tdb\t/srv/db"]}
for reports, options, expected in [
    ({"a": USED, "b": EMPTY}, "", "unconfirmed"),
    ({"a": USED, "b": EMPTY}, "move", "copies"),
    ({"a": USED, "b": EMPTY}, "move leave", "copies"),
    ({"a": USED, "b": EMPTY}, "leave", ""),
    ({"a": LEFT, "b": EMPTY}, "move", "copies"),
    ({"a": USED, "b": LEFT}, "", "unconfirmed"),
    ({"a": EMPTY, "b": LEFT}, "move", "needless"),
    ({"a": LEFT, "b": USED}, "", ""),
    ({"a": NEW, "b": EMPTY}, "", "unconfirmed"),
    ({"b": EMPTY}, "", "unconfirmed"),
    ({"b": EMPTY}, "move", "unreached"),
    ({"b": EMPTY}, "move leave", ""),
    ({"a": {"installed": True, "data": [["used", "db", "/srv/old"]]}, "b": EMPTY}, "move", "stranded"),
]:
    nodes = [{"name": name, "address": "address of " + name, "services": ["db"] * (name == "b"), "renamed": {}, "partners": [],
              "result": result} for name, result in reports.items()]
    given = {key: ["db"] * (key in options) for key in ("move", "leave", "interrupt")}
    decision = decisions.decide(nodes, RECORD, ["b\tdb\t/srv/db"], given)
    found = " ".join(key for key in ("copies", "unconfirmed", "unreached", "stranded", "needless") if decision[key])
    assert found == expected, (reports, options, found)

# c is a third HAProxy node beside a and b. If it was replaced, they know it already.
for recorded, expected in [("ab", "abcd"), ("abc", "cabd")]:
    nodes = [{"name": name, "address": name, "services": ["keepalived"] * (name != "d"), "partners": list("abc".replace(name, "")) * (name != "d"),
              "renamed": {}, "result": NEW if name == "c" else {"installed": True, "health": [["keepalived", None]]}} for name in "acbd"]
    decision = decisions.decide(nodes, {"nodes": {name: name for name in recorded}, "data": []}, [], {"move": [], "leave": [], "interrupt": []})
    assert "".join(decision["order"]) == expected, decision["order"]
