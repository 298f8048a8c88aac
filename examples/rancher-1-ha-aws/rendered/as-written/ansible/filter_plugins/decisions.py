"""The decisions of an update: which data moves, which services are at risk, and the order of the nodes.

The playbook loads this file as a filter plugin, and update.py imports it. It reads no file and runs no program.
Rendered by rancher-gen, the same for every topology.
"""
from __future__ import annotations

import json
import re
from collections import defaultdict, deque
from typing import Any, Callable, Iterable, Mapping, Sequence, Tuple, TypedDict

# install.sh reports this text instead of a folder, for a service that has no other data.
ANONYMOUS = "an anonymous volume"

# A node, a service and a folder. The file `data` has them in a line, with tabs between.
Data = Tuple[str, str, str]


class Node(TypedDict):
    """A node with the services of the new version, and its answer to `install.sh --inspect` or `--health`."""

    name: str
    address: str
    services: Sequence[str]
    # The service of each container with a `container-name`.
    renamed: Mapping[str, str]
    # The other nodes of its `haproxy` load balancers.
    partners: Sequence[str]
    result: Mapping[str, Any]


class Record(TypedDict):
    """The addresses of the nodes by name, and the lines of `data`, as the last update recorded them."""

    nodes: Mapping[str, str]
    data: Sequence[str]


class Health(TypedDict):
    """The health of a node. `state` is installed, new, replaced or unknown. A container is healthy if it has no reason."""

    name: str
    services: Sequence[str]
    renamed: Mapping[str, str]
    state: str
    health: Sequence[Sequence[Any]]


class Risk(TypedDict):
    service: str
    node: str
    text: str


class Change(TypedDict):
    """Data on the node `old`, whose service starts on the node `new`."""

    service: str
    folder: str
    old: str
    new: str


class Decision(TypedDict):
    # No node was healthy yet.
    is_new: bool
    order: list[str]
    # The nodes with a broken service, and the recorded nodes on which nothing is installed.
    troubled: list[str]
    replaced: list[str]
    # The moves that the user confirmed. Each of the remaining lists stops the update.
    copies: list[Change]
    unconfirmed: list[Change]
    unreached: list[Change]
    stranded: list[Change]
    needless: list[str]


def result_of(output: str) -> dict[str, Any]:
    """Returns the values of the line that `install.sh --result` prints last, or none if the line is missing."""
    for line in reversed(output.split("\n")):
        if line.startswith("result {"):
            try:
                return {"installed": False, **json.loads(line[len("result "):])}
            except ValueError:
                break
    return {}


def health_result(output: str, code: int) -> dict[str, Any]:
    """Returns the result of `install.sh --health`, or none if the node could not be checked."""
    result = {"installed": False} if code == 3 else result_of(output)
    return result if code in (0, 3) or (code == 1 and result.get("health")) else {}


def health_of(node: Node, record: Record) -> Health:
    result = node["result"]
    if not result:
        state = "unknown"
    elif result.get("installed"):
        state = "installed"
    else:
        state = "replaced" if node["address"] in record["nodes"].values() else "new"
    return {"name": node["name"], "services": node["services"], "renamed": node["renamed"], "state": state,
            "health": result.get("health", [])}


def service_of(node: Health, container: str) -> str:
    if container in node["renamed"]:
        return node["renamed"][container]
    if container in node["services"]:
        return container
    return re.sub(r"_[0-9]+$", "", container)


def problems(node: Health) -> list[Risk]:
    """Returns the services that are down on a node, each once."""
    name = node["name"]
    if node["state"] in ("replaced", "unknown"):
        why = "is not installed" if node["state"] == "replaced" else "cannot be checked"
        texts = {service: f"{why} on {name}" for service in node["services"]}
    else:
        texts = {service_of(node, one): f"is not healthy on {name}: {why}" for one, why in node["health"] if why is not None}
    return [{"service": service, "node": name, "text": f"{service} {text}"} for service, text in texts.items()]


def at_risk(nodes: Sequence[Health], interrupt: Sequence[str]) -> dict[str, list[Risk]]:
    """Returns for each node the services that are healthy there and down on another node."""
    down: dict[str, list[Risk]] = defaultdict(list)
    for node in nodes:
        for problem in problems(node):
            down[problem["service"]].append(problem)

    def risks(node: Health) -> list[Risk]:
        healthy = {service_of(node, one) for one, why in node["health"] if why is None}.difference(interrupt)
        return [one for service in sorted(healthy) for one in down[service] if one["node"] != node["name"]]

    return {node["name"]: risks(node) for node in nodes}


def order(nodes: Sequence[Health], interrupt: Sequence[str]) -> list[str]:
    """Returns the order of the update: broken nodes come before the nodes that stand in for them."""
    risks = at_risk(nodes, interrupt)
    return sorted((node["name"] for node in nodes), key=lambda name: bool(risks[name]))


def after_partners(names: Sequence[str], nodes: Sequence[Node], new: set[str]) -> list[str]:
    """Moves each new HAProxy node behind its installed partners. Until they know it, it would take their virtual address."""
    places = {name: place for place, name in enumerate(names)}
    installed = {node["name"] for node in nodes if node["result"].get("installed")}
    behind = {node["name"]: [places[one] + 0.5 for one in node["partners"] if one in installed]
              for node in nodes if node["name"] in new}
    return sorted(names, key=lambda name: max([places[name], *behind.get(name, [])]))


def moves(old: Sequence[Data], new: Sequence[Data]) -> list[Change]:
    """Returns the data whose service runs on another node in the new version. Each new node gets the data of one old node.

    A service without old data can be a renamed one: then the folder counts.
    """
    was, now = set(old), set(new)
    had, has = ({service for _, service, _ in rows} for rows in (old, new))
    had_folder, has_folder = ({(node, folder) for node, _, folder in rows} for rows in (old, new))
    left: dict[tuple[str | None, str], deque[str]] = defaultdict(deque)
    for node, service, folder in (row for row in old if row not in now):
        left[service, folder].append(node)
        if service not in has and (node, folder) not in has_folder:
            left[None, folder].append(node)
    found: list[Change] = []
    for node, service, folder in (row for row in new if row not in was):
        sources = left[service if service in had else None, folder]
        if sources and (service in had or (node, folder) not in had_folder):
            found.append({"service": service, "folder": folder, "old": sources.popleft(), "new": node})
    return found


def stranded(old: Sequence[Data], new: Sequence[Data], runs: Mapping[str, Sequence[str]]) -> list[Change]:
    """Returns the data that cannot be copied: its service gets another folder, or it is in an anonymous volume."""
    was, ran = set(old), {(node, service) for node, service, _ in old}
    keeps, has_folder = {(service, folder) for _, service, folder in new}, {service for _, service, _ in new}
    anonymous = [(node, service, ANONYMOUS) for node, services in runs.items() for service in services if service not in has_folder]
    starts = {service: node for node, service, folder in new if (node, service, folder) not in was}
    starts.update({service: node for node, service, _ in anonymous if (node, service) not in ran})
    stays = set(anonymous)
    return [{"service": service, "folder": folder, "old": node, "new": starts[service]} for node, service, folder in old
            if service in starts and (service, folder) not in keeps and (node, service, folder) not in stays]


def parse_data(lines: Iterable[str]) -> list[Data]:
    return [(node, service, folder) for node, service, folder in (line.split("\t", 2) for line in lines)]


def stored_data(nodes: Sequence[Node], record: Record, new: Sequence[Data]) -> list[Data]:
    """Returns where data is stored now.

    A node reports its data under its current name, so a renamed node moves nothing. The record stands in for nodes that cannot
    report. Data that no service uses can be out of date: it can be copied, but it never makes a copy unnecessary.
    """
    def reported(wanted: str) -> list[Data]:
        return [(node["name"], service, folder) for node in nodes
                for kind, service, folder in node["result"].get("data", []) if kind == wanted]

    reporting = {node["address"] for node in nodes if node["result"].get("installed")}
    unused = reported("left") + [row for row in parse_data(record["data"]) if record["nodes"].get(row[0]) not in reporting]
    now = set(new)
    return list(dict.fromkeys(reported("used") + [row for row in unused if row not in now]))


def decide(nodes: Sequence[Node], record: Record, data: Sequence[str], options: Mapping[str, Sequence[str]]) -> Decision:
    """Decides on an update of these nodes to the lines of `data`. `options` has the services of move, leave and interrupt."""
    new = parse_data(data)
    old = stored_data(nodes, record, new)
    runs = {node["name"]: node["services"] for node in nodes}
    moving, behind = moves(old, new), stranded(old, new, runs)
    health = [health_of(node, record) for node in nodes]
    decision: Decision = {
        "is_new": not any(node["result"].get("was-healthy") for node in nodes),
        "order": after_partners(order(health, options["interrupt"]), nodes, {one["name"] for one in health if one["state"] == "new"}),
        "troubled": [node["name"] for node in health if problems(node)],
        "replaced": [node["name"] for node in health if node["state"] == "replaced"],
        "copies": [],
        "unconfirmed": [],
        "unreached": [],
        "stranded": [one for one in behind if one["service"] not in options["leave"]],
        "needless": sorted(set(options["move"]) - {one["service"] for one in moving + behind}),
    }
    for one in moving:
        is_confirmed = one["service"] in options["move"]
        if is_confirmed and one["old"] in runs and one["new"] in runs:
            decision["copies"].append(one)
        elif one["service"] not in options["leave"]:
            (decision["unreached"] if is_confirmed else decision["unconfirmed"]).append(one)
    return decision


def risks_of(name: str, answers: Sequence[Mapping[str, Any]], hosts: Mapping[str, Mapping[str, Any]], record: Record,
             interrupt: Sequence[str]) -> list[Risk]:
    """Returns the reasons not to update a node now, from the answers in peers.yaml and the variables of Ansible's hosts."""
    def health(answer: Mapping[str, Any]) -> Health:
        host, result = hosts[answer["node"]], health_result(answer.get("stdout", ""), answer.get("rc", 255))
        return health_of({"name": answer["node"], "address": host["ansible_host"], "services": host["service_names"],
                          "renamed": host.get("renamed_containers", {}), "partners": [], "result": result}, record)

    return at_risk([health(answer) for answer in answers], interrupt)[name]


class FilterModule:
    """Ansible finds the filters through this class."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {one.__name__: one for one in (result_of, decide, risks_of)}
