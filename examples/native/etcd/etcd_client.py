"""Uses etcd as a key-value store, through its gateway for JSON."""

from __future__ import annotations

import json
import os
from binascii import a2b_base64, b2a_base64, crc32

from seaworthy_client import (
    Http,
    Node,
    NoEffect,
    expect,
    founders,
    progress,
    revision,
    serve,
    users,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

ALL_KEYS: dict[str, Any] = {"key": "AA==", "range_end": "AA=="}

# That of every user.
PASSWORD = "password"

# With these, etcd refuses a change that would endanger its quorum.
REFUSALS = ("unhealthy cluster", "not enough started members", "too many learner members")


def encode(text: str) -> str:
    return b2a_base64(text.encode(), newline=False).decode()


def decode(text: str) -> str:
    return a2b_base64(text).decode(errors="replace")


def value_in(reply: Any) -> str | None:
    return decode(reply["kvs"][0]["value"]) if "kvs" in reply else None


def holds(key: str, expected: str | None) -> dict[str, str]:
    condition = {"target": "VALUE", "value": encode(expected)} if expected else {"target": "VERSION", "version": "0"}
    return {"key": encode(key), **condition}


def with_prefix(prefix: str) -> dict[str, str]:
    return {"key": encode(prefix), "range_end": encode(prefix + "\x7f")}


def pairs_in(reply: Any) -> dict[str, str]:
    return {decode(pair["key"]): decode(pair["value"]) for pair in reply.get("kvs", [])}


def revision_of(pair: Any) -> int:
    return int(pair["mod_revision"])


def peer_urls(node: Node) -> list[str]:
    return [f"http://{node.host}:2380"]


class Etcd:
    def __init__(self, node: Node, promotes: bool = True) -> None:
        self.node = node
        self.promotes = promotes
        self.http = Http(node, 2379)
        self.headers: dict[str, str] = {}
        if users():
            self.headers = self.log_in("root")

    def log_in(self, user: str) -> dict[str, str]:
        """Returns the headers for the requests of a user."""
        reply = self.call("auth/authenticate", tolerated="not enabled", headers={}, name=user, password=PASSWORD)
        return {"Authorization": reply["token"]} if "token" in reply else {}

    def call(self, path: str, *, tolerated: str | None = None, headers: dict[str, str] | None = None, **request: Any) -> Any:
        headers = self.headers if headers is None else headers
        status, body = self.http.request("POST", "/v3/" + path, json.dumps(request), headers)
        reply = json.loads(body)
        if status != 200 and not (tolerated and tolerated in body):
            if "not supported for learner" in body and self.promotes:
                self.promote()
            is_refused = any(refusal in body for refusal in REFUSALS)
            raise (NoEffect if is_refused else OSError)(reply["message"])
        return reply

    def stream(self, path: str, **request: Any) -> Iterator[Any]:
        _, chunks = self.http.stream("POST", "/v3/" + path, json.dumps(request), self.headers)
        rest = b""
        for chunk in chunks:
            *lines, rest = (rest + chunk).split(b"\n")
            for reply in map(json.loads, lines):
                if "result" not in reply:
                    raise OSError(reply)
                yield reply["result"]
        # The gateway writes an error without a newline.
        if rest:
            raise OSError(rest)

    def on_keys(self, path: str, **request: Any) -> Any:
        reply = self.call("kv/" + path, **request)
        revision(int(reply["header"]["revision"]))
        return reply

    def setup(self) -> None:
        """Switches authentication on, if the run has users. Each has a role of its name."""
        if not users():
            return
        for user in [*users(), "root"]:
            self.call("auth/user/add", tolerated="already exists", name=user, password=PASSWORD)
            self.call("auth/role/add", tolerated="already exists", name=user)
            self.call("auth/user/grant", user=user, role=user)
        self.call("auth/enable")
        self.headers = self.log_in("root")

    def put(self, key: str, value: str) -> None:
        self.on_keys("put", key=encode(key), value=encode(value))

    def get(self, key: str) -> str | None:
        return value_in(self.on_keys("range", key=encode(key)))

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        named = {"key": encode(key)}
        put = {"request_put": {**named, "value": encode(value)}}
        reply = self.on_keys("txn", compare=[holds(key, expected)], success=[put], failure=[{"request_range": named}])
        return expected if reply.get("succeeded") else value_in(reply["responses"][0]["response_range"])

    def delete(self, key: str) -> None:
        reply = self.call("kv/deleterange", key=encode(key))
        # Otherwise it has made no revision.
        if "deleted" in reply:
            revision(int(reply["header"]["revision"]))

    def range(self, prefix: str) -> dict[str, str]:
        return pairs_in(self.on_keys("range", **with_prefix(prefix)))

    def range_at(self, prefix: str, at: int) -> dict[str, str]:
        return pairs_in(self.on_keys("range", revision=at, **with_prefix(prefix)))

    def transact(self, reads: list[str], conditions: dict[str, str | None], writes: dict[str, str]) -> dict[str, str | None]:
        compare = [holds(key, expected) for key, expected in conditions.items()]
        gets = [{"request_range": {"key": encode(key)}} for key in reads]
        puts = [{"request_put": {"key": encode(key), "value": encode(value)}} for key, value in writes.items()]
        reply = self.on_keys("txn", compare=compare, success=gets + puts, failure=gets)
        return {key: value_in(reply["responses"][index]["response_range"]) for index, key in enumerate(reads)}

    def lease(self, key: str, value: str, seconds: int) -> str:
        lease: str = self.call("lease/grant", TTL=seconds)["ID"]
        self.call("kv/put", key=encode(key), value=encode(value), lease=lease)
        return lease

    def renew(self, lease: str) -> bool:
        # The answer is a stream, so its error has the status 200.
        reply = self.call("lease/keepalive", ID=lease)
        if "result" not in reply:
            raise OSError(reply["error"]["message"])
        return int(reply["result"].get("TTL", 0)) > 0

    def revoke(self, lease: str) -> None:
        self.call("lease/revoke", tolerated="lease not found", ID=lease)

    def permit(self, user: str, allowed: bool) -> None:
        """Decides whether a user may write the key of its name."""
        if allowed:
            self.call("auth/role/grant", name=user, perm={"permType": "WRITE", "key": encode(user)})
        else:
            self.call("auth/role/revoke", tolerated="not granted", role=user, key=encode(user))

    def access(self, user: str) -> bool:
        headers = self.log_in(user)
        if not headers:
            raise NoEffect("authentication is still off")
        reply = self.call("kv/put", tolerated="permission denied", headers=headers, key=encode(user), value=encode("here"))
        return "header" in reply

    def watch(self) -> Iterator[tuple[int, str, str | None]]:
        return self.follow({**ALL_KEYS, "prev_kv": True})

    def watch_from(self, position: int) -> Iterator[tuple[int, str, str | None]]:
        return self.follow({**ALL_KEYS, "start_revision": position, "progress_notify": True})

    def follow(self, request: dict[str, Any]) -> Iterator[tuple[int, str, str | None]]:
        last: dict[str, Any] = {}
        for result in self.stream("watch", create_request=request):
            if result.get("canceled"):
                return
            if "events" not in result and not result.get("created"):
                progress(int(result["header"]["revision"]))
            for event in result.get("events", []):
                pair = event["kv"]
                key = decode(pair["key"])
                yield revision_of(pair), key, decode(pair.get("value", ""))

                # etcd leaves out a previous value that it has compacted. Seaworthy reports gaps and repeats by itself.
                previous = event.get("prev_kv")
                if previous and key in last and revision_of(previous) <= revision_of(last[key]) < revision_of(pair):
                    expect(previous == last[key], "an event names the previous value", f"{key}@{revision_of(pair)}")
                last[key] = pair

    def state(self) -> str:
        # Each member answers a read from its own store.
        reply = self.call("kv/range", **ALL_KEYS)
        parts = [f"revision {reply['header']['revision']}"]
        for pair in reply.get("kvs", []):
            value = decode(pair["value"])
            parts.append(f"{decode(pair['key'])}={value[:20]} ({crc32(value.encode()):08x})@{pair['mod_revision']}")
        leases = sorted(lease["ID"] for lease in self.call("lease/leases").get("leases", []))
        members = sorted((member["ID"], member.get("isLearner", False)) for member in self.members())
        return ", ".join([*parts, f"leases {leases}", f"members {members}"])

    def leader(self) -> bool:
        status = self.call("maintenance/status")
        return status.get("leader") == status["header"]["member_id"]

    def administer_compact(self) -> None:
        current = self.call("kv/range", key=encode("any"))["header"]["revision"]
        self.call("kv/compaction", tolerated="has been compacted", revision=current)

    def administer_defragment(self) -> None:
        self.call("maintenance/defragment")

    def administer_back_up(self) -> None:
        """Downloads the database. Its checksum follows in a message of its own."""
        # Few runs need this module, and it takes long to load.
        from hashlib import sha256

        *parts, checksum = (a2b_base64(result.get("blob", "")) for result in self.stream("maintenance/snapshot"))
        expect(sha256(b"".join(parts)).digest() == checksum, "a backup matches its checksum")

    def administer_move_leader(self) -> None:
        """Hands over to the next member. Only the leader accepts this."""
        reply = self.call("cluster/member/list")
        members = [member["ID"] for member in reply["members"]]
        successor = (members.index(reply["header"]["member_id"]) + 1) % len(members)
        self.call("maintenance/transfer-leadership", targetID=members[successor])

    def members(self) -> Any:
        return self.call("cluster/member/list")["members"]

    def join(self, node: Node) -> None:
        """Adds a node with an odd index as a learner. Each call that the learner refuses then tries to promote it."""
        self.call("cluster/member/add", tolerated="already exist", peerURLs=peer_urls(node), isLearner=node.index % 2 == 1)

    def promote(self) -> None:
        """Asks another node to make this one a voter. etcd refuses that until the learner has caught up."""
        others = [node for node in founders() if node.index != self.node.index]
        other = Etcd(others[os.urandom(1)[0] % len(others)], promotes=False)
        try:
            for member in other.members():
                if member["peerURLs"] == peer_urls(self.node):
                    other.call("cluster/member/promote", ID=member["ID"])
        finally:
            other.close()

    def remove(self, node: Node) -> None:
        for member in self.members():
            if member["peerURLs"] == peer_urls(node):
                self.call("cluster/member/remove", ID=member["ID"])

    def close(self) -> None:
        self.http.close()


serve(Etcd, consecutive=True, detaches=True, value_max=1 << 20)
