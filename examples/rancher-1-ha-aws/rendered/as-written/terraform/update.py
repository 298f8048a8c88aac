#!/usr/bin/env python3
"""Brings the applied version to the nodes through AWS Systems Manager, one node after another.

Run it after `terraform apply`. It stops at the first node that is not healthy, and can be run again at any time.
It needs Python 3.8, the AWS CLI and decisions.py beside it, and exits with 0 when all nodes run the new version.
Rendered by rancher-gen, the same for every topology.
"""
import argparse
import contextlib
import hashlib
import json
import random
import re
import shlex
import subprocess
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
# The rendered folder gets no __pycache__.
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE))
import decisions

STATE = "/var/lib/rancher-gen"
# Seconds until a new node has its agent and the AWS CLI.
BOOT_TIME = 300
# The errors with which AWS asks a client to slow down. Source: AWS CLI User Guide, "AWS CLI retries".
THROTTLED = "Throttl|TooManyRequests|RequestLimitExceeded|SlowDown"


class Stop(Exception):
    """The update cannot go on. The arguments are the lines of the message."""

    def __str__(self):
        return "\n".join(self.args)


def say(text):
    sys.stdout.write(text + "\n")
    sys.stdout.flush()


def run(*command, stdin=""):
    try:
        done = subprocess.run(command, input=stdin, capture_output=True, encoding="utf-8", errors="replace")
    except FileNotFoundError:
        raise Stop(f"`{command[0]}` is not installed") from None
    if done.returncode:
        raise Stop(f"`{' '.join(command[:3])}` failed: {done.stderr.strip()}")
    return done.stdout


def wait_for(condition, seconds):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(3)
    return True


def on_all(nodes, work):
    """Works on several nodes at the same time, and reports every failure."""
    with ThreadPoolExecutor(10) as threads:
        results = [threads.submit(work, node) for node in nodes]
    failures = [str(result.exception()) for result in results if result.exception()]
    if failures:
        raise Stop(*failures)


class Aws:
    def __init__(self, deployment):
        self.region, self.bucket = deployment["region"], "s3://" + deployment["bucket"]

    def text(self, *words, stdin=""):
        for attempt in range(7):
            try:
                return run("aws", *words, "--region", self.region, "--output", "json", stdin=stdin)
            except Stop as failure:
                if attempt == 6 or not re.search(THROTTLED, str(failure)):
                    raise
            time.sleep(2 ** attempt * random.uniform(0.5, 1))

    def call(self, *words):
        return json.loads(self.text(*words))

    def new_url(self):
        return f"{self.bucket}/moves/{uuid.uuid4()}"

    def remove(self, url):
        try:
            self.text("s3", "rm", url)
        except Stop as failure:
            say(f"{url} stays in the bucket: {failure}")

    def shell(self, instance, script, limit=20000):
        """Runs a script as root on an instance. Returns whether it succeeded, and its output.

        Systems Manager stores the output and cuts it after 24,000 characters, so more than `limit` goes through the bucket.
        """
        url = self.new_url()
        succeeded, output = self.command(instance, [
            f'answer=$(bash -eo pipefail -c {shlex.quote(script)} 2>&1); code=$?',
            f'if [ "${{#answer}}" -le {limit} ]; then printf %s "$answer"; exit $code; fi',
            f'printf %s "$answer" | aws s3 cp --only-show-errors - {url} && echo {url} && exit $code'])
        if output.endswith(url):
            output = self.text("s3", "cp", url, "-")
            self.remove(url)
        return succeeded, output

    def command(self, instance, script):
        lines = ["#!/bin/bash", "exec 2>&1", "PATH=$PATH:/usr/local/bin:/snap/bin", f"export HOME=/root AWS_DEFAULT_REGION={self.region}", *script]
        command = self.call(
            "ssm", "send-command", "--instance-ids", instance, "--document-name", "AWS-RunShellScript",
            "--comment", "rancher-gen update", "--timeout-seconds", "120",
            "--parameters", json.dumps({"commands": lines, "executionTimeout": ["43200"]}))["Command"]["CommandId"]
        sent, errors = time.monotonic(), 0
        next_ping = sent + 120
        while True:
            time.sleep(min(5, 0.5 + (time.monotonic() - sent) / 4))
            try:
                result = self.call("ssm", "get-command-invocation", "--command-id", command, "--instance-id", instance)
            except Stop:
                # AWS does not know a command in its first moments.
                errors += 1
                if errors > 8:
                    raise
                continue
            errors, status = 0, result["Status"]
            if status not in ("Pending", "InProgress", "Delayed", "Cancelling"):
                output = result["StandardOutputContent"] + result["StandardErrorContent"]
                return status == "Success", output.rstrip() or ("" if status == "Success" else status)
            # AWS waits for a dead node until the execution timeout.
            if time.monotonic() > next_ping:
                next_ping = time.monotonic() + 60
                if self.is_lost(instance):
                    with contextlib.suppress(Stop):
                        self.text("ssm", "cancel-command", "--command-id", command)
                    return False, "Systems Manager has lost the connection to the node"

    def is_lost(self, instance):
        try:
            return not self.online([instance])
        except Stop:
            # The command runs on, whatever happened to this question.
            return False

    def online(self, instances):
        known = []
        for first in range(0, len(instances), 50):
            only = json.dumps([{"Key": "InstanceIds", "Values": instances[first:first + 50]}])
            known += self.call("ssm", "describe-instance-information", "--filters", only)["InstanceInformationList"]
        return {one["InstanceId"] for one in known if one["PingStatus"] == "Online"}.intersection(instances)


class ClassicBalancer:
    # Seconds until it has checked a node, and until it has closed all connections to a node.
    check_time, drain_time = 90, 330

    def __init__(self, row, aws):
        self.name, self.nodes, self.aws = row["name"], row["nodes"], aws

    def call(self, action, *words):
        return self.aws.call("elb", action, "--load-balancer-name", self.name, *words)

    def in_service(self, with_draining=False):
        return {one["InstanceId"] for one in self.call("describe-instance-health")["InstanceStates"] if one["State"] == "InService"
                and (with_draining or "deregistration" not in one.get("Description", ""))}

    def register(self, instance):
        self.call("register-instances-with-load-balancer", "--instances", instance)

    def deregister(self, instance):
        self.call("deregister-instances-from-load-balancer", "--instances", instance)


class TargetGroup:
    # A Network Load Balancer can take minutes to register a target.
    check_time = 300

    def __init__(self, row, aws):
        self.name, self.nodes, self.aws = row["name"], row["nodes"], aws
        self.arn, self.drain_time = row["target_group"], row["drain_timeout"] + 120

    def call(self, action, *words):
        return self.aws.text("elbv2", action, "--target-group-arn", self.arn, *words)

    def in_service(self, with_draining=False):
        states = ("healthy", "draining", "unhealthy.draining") if with_draining else ("healthy",)
        targets = json.loads(self.call("describe-target-health"))["TargetHealthDescriptions"]
        return {one["Target"]["Id"] for one in targets if one["TargetHealth"]["State"] in states}

    def register(self, instance):
        self.call("register-targets", "--targets", "Id=" + instance)

    def deregister(self, instance):
        self.call("deregister-targets", "--targets", "Id=" + instance)


def balancers(deployment, aws):
    return [(TargetGroup if "target_group" in row else ClassicBalancer)(row, aws) for row in deployment["load_balancers"]]


class Node:
    def __init__(self, row, deployment, aws):
        self.name, self.address, self.services, self.peers = row["name"], row["address"], row["services"], row["peers"]
        self.renamed = row.get("renamed", {})
        self.instance = deployment["instances"].get(self.name)
        self.balancers = [one for one in balancers(deployment, aws) if self.name in one.nodes]
        self.may_be_passive, self.aws = row["may_be_passive"], aws
        # The results of `install.sh`: of --inspect, of the last check of health, and of the installation.
        self.inspected, self.health, self.installed = {}, {}, {}

    def ask(self, script, **options):
        try:
            return self.aws.shell(self.instance, script, **options)
        except Stop as failure:
            return False, str(failure)

    def failure(self, output):
        return Stop(f"{self.name} failed:", *("  " + line for line in readable(output)),
                    f"  To log in: aws ssm start-session --region {self.aws.region} --target {self.instance}")

    def shell(self, script):
        succeeded, output = self.ask(script)
        if not succeeded:
            raise self.failure(output)
        return output

    def install(self, *options):
        return decisions.result_of(self.shell(step("install", "--result", *options)))

    def digest(self):
        """The digest of the rendered files, as setup.tf computes it."""
        files = [HERE / name for name in ("node.sh", "data")]
        for folder in (HERE.parent / "nodes" / self.name, HERE.parent / "cluster"):
            files += [path for path in folder.rglob("*") if path.is_file()]
        digests = sorted(hashlib.sha256(path.read_bytes()).hexdigest() for path in files)
        return hashlib.sha256("".join(digests).encode()).hexdigest()

    def has_booted(self):
        return self.aws.shell(self.instance, f"command -v aws && [ ! -e {STATE}/first-boot.sh -o -e {STATE}/first-boot ]")[0]

    def check(self, options):
        if not wait_for(self.has_booted, BOOT_TIME):
            self.shell("echo setup.sh has not finished; journalctl -n 20 -o cat -u rancher-gen-first-boot; exit 1")
        # The answer has the node's record, with the environment of its services.
        succeeded, output = self.ask(
            f"bundle=$(aws s3 cp --only-show-errors {self.aws.bucket}/nodes/{self.address}.sh.gz - | gunzip)\n"
            f"printf '%s\\n' \"$bundle\" | bash -s {STATE}/update\n"
            + step("secrets") + "\n" + step("install", "--inspect", "--result", *options), limit=0)
        self.inspected = self.health = decisions.result_of(output)
        if "lock" in self.inspected:
            lock = self.inspected["lock"]
            raise Stop(f"`rancher-gen deploy` holds the lock on {self.name}: {lock['holder']}. Nothing was changed.",
                       f"  Wait until it has ended. If it was interrupted, the lock expires in {lock['seconds']} s.")
        if not succeeded or not self.inspected:
            raise self.failure(output)

    def ask_health(self):
        self.health = decisions.result_of(self.shell(f"{STATE}/update/nodes/{self.name}/install.sh --health --result || true"))

    def facts(self):
        return {"name": self.name, "address": self.address, "services": self.services, "renamed": self.renamed, "partners": [],
                "result": self.health}


def readable(output):
    return [line for line in output.splitlines() if not line.startswith("result {")]


def step(*words):
    return shlex.join([f"{STATE}/update/terraform/node.sh", *words])


class Update:
    def __init__(self, deployment, options):
        self.deployment, self.options, self.aws = deployment, options, Aws(deployment)
        self.all = [Node(row, deployment, self.aws) for row in deployment["nodes"]]
        self.nodes = [node for node in self.all if node.name not in options.skip]
        self.mode = ["--mode", options.mode] if options.mode else []
        self.leave = [word for name in options.leave for word in ("--leave", name)]
        self.data, self.decision = (HERE / "data").read_text("utf-8"), None
        # Nodes install themselves, so the others count on each node of the applied version.
        self.record = {"nodes": {node.name: node.address for node in self.all}, "data": []}
        self.named = {node.name: node for node in self.all}
        self.draining = threading.Lock()

    def run(self):
        self.check()
        if self.options.dry_run:
            return
        try:
            self.change()
        except Stop as failure:
            raise Stop(*failure.args, "The update is not complete. Correct the cause or apply the earlier version, then run update.py again.") from None

    def write_release(self, text: str) -> None:
        """Replaces the last version of `rancher-gen deploy`. New nodes wait if it is unfinished, and boot the applied one if it is empty."""
        try:
            self.aws.text("s3", "cp", "-", self.aws.bucket + "/nodes/release", stdin=text)
        except Stop as failure:
            # The user attaches the policy, so it can lack this object.
            if "AccessDenied" not in str(failure):
                raise
            if text:
                say(f"A new node can still boot the last version of `rancher-gen deploy`. Attach the present `deploy_policy`: {failure}")

    def change(self):
        self.write_release("# unfinished\n")
        say("Pulling images, and opening the firewalls for the old and the new version")
        prepare = [step("install", "--pull", *self.mode), f"rm -f {STATE}/first-boot.sh", step("install", "--open")]
        on_all(self.nodes, lambda node: node.shell("\n".join(prepare)))
        # Members of a new quorum are healthy only together.
        size = len(self.nodes) if self.decision["is_new"] else self.options.at_once
        order = [self.named[name] for name in self.decision["order"]]
        for first in range(0, len(order), size):
            on_all(order[first:first + size], self.install)
        for node in order:
            if node.installed.get("next") == "restart":
                with self.out_of_service(node):
                    say(node.shell(step("install", "--restart")))
            elif node.installed.get("next") == "quorum":
                # All members are installed now. This restarts nothing, and waits until the node is healthy.
                node.shell(step("install", "--restart"))
        self.finish()

    def check(self):
        """Finds every obstacle before anything changes."""
        if self.deployment.get("needs_deploy"):
            raise Stop(self.deployment["needs_deploy"], "Nothing was changed.")
        unknown = set(self.options.skip) - {node.name for node in self.all}
        if unknown or not self.nodes:
            raise Stop("--skip takes some of these nodes: " + ", ".join(node.name for node in self.all))
        stale = [node.name for node in self.nodes
                 if not node.instance or self.deployment["digests"].get(node.address) != node.digest()]
        if stale:
            raise Stop(f"The rendered files of {', '.join(stale)} are not the applied ones. Run `terraform apply` first.",
                       "If you change nodes one by one with -target, finish all of them before that apply.")

        def offline():
            online = self.aws.online([node.instance for node in self.nodes])
            return ",".join(node.name for node in self.nodes if node.instance not in online)

        names = offline()
        if names:
            say(f"Waiting up to {BOOT_TIME} s for {names} to connect to Systems Manager")
            if not wait_for(lambda: not offline(), BOOT_TIME):
                raise Stop("Nothing was changed. A node has to run, and needs HTTPS to the internet.",
                           "A node that is older than setup.tf needs the instance profile (output `node_profile`) and setup.sh.",
                           f"To update the other nodes, add: --skip {offline()}")
        say("Checking all nodes before anything changes")
        on_all(self.nodes, lambda node: node.check(self.mode))
        for node in self.nodes:
            changes = [f"  {kind} {path}" for kind in ("put", "remove") for path in node.inspected.get(kind, [])]
            if self.options.dry_run:
                say("\n".join([f"{node.name}:" if changes else f"{node.name}: no file changes", *changes]))
            for note in node.inspected.get("notes", []):
                say(f"{node.name}: {note}")
        self.decide()

    def decide(self):
        """Stops the update if a service would start without its data."""
        names = {node.address: node.name for node in self.all}

        def by_name(data):
            rows = (line.split("\t", 1) for line in data.splitlines() if "\t" in line)
            return [names.get(address, address) + "\t" + rest for address, rest in rows]

        self.record["data"] = by_name(self.aws.text("s3", "cp", self.aws.bucket + "/nodes/data", "-"))
        self.decision = decisions.decide([node.facts() for node in self.nodes], self.record, by_name(self.data), vars(self.options))
        reached = {node.name for node in self.nodes}
        problems = []
        for kind in ("unconfirmed", "unreached", "stranded"):
            for one in self.decision[kind]:
                can_copy = kind == "unconfirmed" and reached >= {one["old"], one["new"]}
                problems += [line.format(**one) for line in (
                    "{service} has data in {folder} on {old}, and would start on {new} without it.",
                    "  To stop the service and copy the data, add: --move {service}\n"
                    "  The data of a quorum such as etcd holds the old members' addresses, so replace one member per update instead." if can_copy else
                    "  The update cannot copy this data. If you need it, stop the service and copy it yourself.",
                    "  To go on without a copy, add: --leave {service}")]
        for service in self.decision["needless"]:
            problems.append(f"No data of {service} has to move, or an earlier run has copied it. Leave out: --move {service}")
        if problems:
            raise Stop(*problems, "Nothing was changed.")

    def health_of(self, node):
        return decisions.health_of(node.facts(), self.record)

    @contextlib.contextmanager
    def out_of_service(self, node):
        """Takes a node out of its load balancers, unless that would stop a service. It returns only if the work succeeds."""
        asked = [self.named[name] for name in dict.fromkeys([node.name, *node.peers, *self.decision["troubled"]])]
        on_all([one for one in asked if one.name not in self.options.skip], Node.ask_health)
        risks = decisions.at_risk([self.health_of(one) for one in asked], self.options.interrupt)[node.name]
        if risks:
            names = ",".join(sorted({risk["service"] for risk in risks} | set(self.options.interrupt)))
            raise Stop(*(risk["text"] for risk in risks),
                       f"The update stops before {node.name}, because a service could lose its last instance or its quorum.",
                       f"Repair the other node first. To go on in spite of this, add: --interrupt {names}")
        with self.draining:
            # The only node in service stays, because its return would make the interruption longer.
            drained = [balancer for balancer in node.balancers if balancer.in_service() > {node.instance}]
            for balancer in drained:
                say(f"{node.name}: leaving the load balancer {balancer.name} until it is healthy again")
                balancer.deregister(node.instance)
        for balancer in drained:
            wait_for(lambda: node.instance not in balancer.in_service(with_draining=True), balancer.drain_time)
        yield
        self.register(node)

    def register(self, node):
        for balancer in node.balancers:
            balancer.register(node.instance)
        for balancer in node.balancers:
            if wait_for(lambda: node.instance in balancer.in_service(), balancer.check_time):
                continue
            problem = f"{node.name} fails the health check of the load balancer {balancer.name}, and gets no requests."
            if not node.may_be_passive:
                raise Stop(problem, "Compare `health-check` of the load balancer with the service, or go back to the earlier version.")
            say(problem + " That is normal for a passive member.")

    def install(self, node):
        copies = [one for one in self.decision["copies"] if one["new"] == node.name]
        # Configuration files wait for the restart, and a firewall interrupts nothing.
        files = node.inspected.get("put", []) + node.inspected.get("remove", [])
        changes = node.inspected.get("restarts") or any(re.fullmatch(r"/etc/rancher-gen/(compose.*|secrets\.env)", path) for path in files)
        changes = changes or any(re.fullmatch(r"/etc/rancher-gen/processes/[^/]+/settings", path) for path in node.inspected.get("remove", []))
        interrupts = node.inspected.get("was-healthy") and (changes or self.mode)
        with self.out_of_service(node) if interrupts else contextlib.nullcontext():
            for one in copies:
                self.copy(one["service"], one["folder"], self.named[one["old"]], node)
            say(f"{node.name}: installing")
            node.installed = node.install(*self.mode, *self.leave)
            is_changed = node.installed.get("changed")
            # A second command shows that the node is still in reach with its new firewall.
            if node.installed.get("next") == "confirm":
                node.installed, is_changed = node.install("--confirm"), True
            say(f"{node.name}: " + ("done" if is_changed else "nothing to do"))
            for line in node.installed.get("to-do", []):
                say("  still to do: " + line)
        if not interrupts and node.installed.get("next") != "restart":
            # An earlier update can have left it out.
            self.register(node)

    def copy(self, service, folder, source, target):
        say(f"{target.name}: stopping {service}, and copying {folder} from {source.name}")
        url = self.aws.new_url()
        try:
            source.shell(step("send", folder, url))
            target.shell(step("receive", folder, url) + "\n" + step("install", "--received", service, folder))
            source.install("--moved", service, folder)
        except Stop as failure:
            say(str(failure))
            source.install("--resume")
            raise Stop(f"{folder} could not be copied to {target.name}. It is unchanged on {source.name}.") from None
        finally:
            self.aws.remove(url)

    def finish(self):
        is_complete = self.nodes == self.all
        if is_complete:
            self.aws.text("s3", "cp", "-", self.aws.bucket + "/nodes/data", stdin=self.data)

        def probe(node):
            # The update of a later node can have broken this one.
            node.ask_health()
            problems = decisions.problems(self.health_of(node))
            if problems:
                raise Stop(*(problem["text"] for problem in problems))
            differences = node.shell((f"echo complete | {step('install', '--record')}\n" if is_complete else "") + step("finish"))
            if differences:
                say(differences)

        on_all(self.nodes, probe)
        for balancer in balancers(self.deployment, self.aws):
            count = len(balancer.in_service())
            say(f"The load balancer {balancer.name} sends requests to {count} of {len(balancer.nodes)} nodes")
            if balancer.nodes and not count:
                raise Stop("The nodes are installed, but none passes the `health-check` of the load balancer.")
        self.write_release("")
        say(f"Done: {len(self.nodes)} of {len(self.all)} nodes run the applied version")


def applied_deployment():
    """The output `deployment` with the ids of the present instances: `apply -target` does not update outputs."""
    state = json.loads(run("terraform", f"-chdir={HERE}", "state", "pull").strip() or "{}")
    if "deployment" not in state.get("outputs", {}):
        raise Stop("The state has no output `deployment`.")
    deployment = state["outputs"]["deployment"]["value"]
    ids = {(one.get("index_key"), one["attributes"]["private_ip"]): one["attributes"]["id"]
           for resource in state["resources"] if resource["type"] == "aws_instance" and "module" not in resource
           for one in resource["instances"]}
    deployment["instances"] = {node["name"]: ids.get((node["name"], node["address"])) for node in deployment["nodes"]}
    return deployment


def read_deployment(path):
    try:
        deployment = json.loads(Path(path).read_bytes()) if path else applied_deployment()
        if "digests" not in deployment:
            raise ValueError("this is not the output `deployment`")
        return deployment
    except (Stop, OSError, ValueError, TypeError) as error:
        raise Stop(str(error), "Run `terraform apply` first. If this folder is a module, see --deployment.") from None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)

    def names(option, kind, description):
        parser.add_argument(option, metavar=kind, help=description, action="extend", default=[], type=lambda text: text.split(","))

    parser.add_argument("--dry-run", action="store_true", help="check the nodes, and list the files that would change")
    names("--move", "SERVICE", "the service moves to another node: stop it and copy its data there")
    names("--leave", "SERVICE", "the service moves to another node: start it there without its data")
    names("--interrupt", "SERVICE", "update nodes although the service is down on another node")
    names("--skip", "NODE", "leave out a node, for example a stopped one")
    parser.add_argument("--at-once", type=int, default=1, choices=range(1, 11), metavar="N",
                        help="update N nodes at the same time, for example to start a new quorum on them")
    parser.add_argument("--mode", choices=["managed", "static"], help="choose the mode of nodes that have two")
    parser.add_argument("--deployment", metavar="FILE", help="read `terraform output -json deployment` from a file")
    options = parser.parse_args()
    try:
        Update(read_deployment(options.deployment), options).run()
    except Stop as failure:
        sys.exit(str(failure))
    except KeyboardInterrupt:
        sys.exit("Interrupted. A node can be out of its load balancer: run update.py again to finish.")


if __name__ == "__main__":
    main()
