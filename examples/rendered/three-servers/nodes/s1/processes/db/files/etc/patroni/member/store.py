"""The keys of the database in etcd. Rendered by rancher-gen.

Patroni writes `leader`, `sync` and `config`. This program adds `confirmed`, `archive`, `archived`, `yielded` and `working-disk`.
They share one prefix, so `patronictl remove` removes them all.
"""

import base64
import json

from node import NAME, SETTINGS, Json, MemberError, parse_record, post

PREFIX = f"/service/postgres-{SETTINGS['major']}/"
# The voter that has answered last comes first.
VOTERS: list[str] = sorted(SETTINGS["voters"], key=lambda address: address != SETTINGS["address"])


class Keys:
    """The values that a majority of the voters has agreed on."""

    def __init__(self) -> None:
        after_prefix = PREFIX[:-1] + "0"
        reply = call("kv/range", {"key": encode(PREFIX), "range_end": encode(after_prefix)})
        self.texts = {decode(row["key"]).removeprefix(PREFIX): decode(row.get("value", "")) for row in reply.get("kvs", [])}
        self.leader = self.texts.get("leader")
        self.config = self.record("config") or {}
        self.is_synchronous = bool(self.config.get("synchronous_mode"))
        self.synchronous_replica: str | None = (self.record("sync") or {}).get("sync_standby")

    def record(self, key: str) -> Json | None:
        return parse_record(self.texts.get(key, ""))


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    return base64.b64decode(text).decode()


def call(action: str, body: Json) -> Json:
    problems = []
    for address in list(VOTERS):
        try:
            reply = post(address, 2379, f"/v3/{action}", body, seconds=2)
        except MemberError as error:
            problems.append(str(error))
            continue
        VOTERS.sort(key=address.__ne__)
        return dict(json.loads(reply))
    raise MemberError(f"etcd has no majority: {'; '.join(problems)}")


def put(key: str, text: str, seconds: int | None = None) -> None:
    request = {"key": encode(PREFIX + key), "value": encode(text)}
    if seconds is not None:
        request["lease"] = call("lease/grant", {"TTL": seconds})["ID"]
    call("kv/put", request)


def delete(key: str) -> None:
    call("kv/deleterange", {"key": encode(PREFIX + key)})


def change_as_leader(change: Json) -> None:
    """A leader that was deposed meanwhile changes nothing."""
    is_leader = {"key": encode(PREFIX + "leader"), "target": "VALUE", "value": encode(NAME)}
    if not call("kv/txn", {"compare": [is_leader], "success": [change]}).get("succeeded"):
        raise MemberError(f"{NAME} does not lead")


def put_as_leader(key: str, record: Json) -> None:
    change_as_leader({"request_put": {"key": encode(PREFIX + key), "value": encode(json.dumps(record))}})


def release_lead() -> None:
    change_as_leader({"request_delete_range": {"key": encode(PREFIX + "leader")}})


def follow_new_address() -> None:
    """The only voter can get another address with a new mesh. A second one could not join it at the stored address."""
    members = call("cluster/member/list", {})["members"]
    urls = [f"https://{SETTINGS['address']}:2380"]
    if len(members) == 1 and members[0]["peerURLs"] != urls:
        call("cluster/member/update", {"ID": members[0]["ID"], "peerURLs": urls})
