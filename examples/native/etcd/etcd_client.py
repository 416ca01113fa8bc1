"""Uses etcd as a key-value store, through its gateway for JSON."""

from __future__ import annotations

import json
from binascii import a2b_base64, b2a_base64

from seaworthy_client import Http, Node, NoEffect, revision, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

ALL_KEYS = {"key": "AA==", "range_end": "AA=="}

# With these, etcd refuses a change that would endanger its quorum.
REFUSALS = ("unhealthy cluster", "not enough started members")


def encode(text: str) -> str:
    return b2a_base64(text.encode(), newline=False).decode()


def decode(text: str) -> str:
    return a2b_base64(text).decode(errors="replace")


def value_in(reply: Any) -> str | None:
    return decode(reply["kvs"][0]["value"]) if "kvs" in reply else None


def peer_urls(node: Node) -> list[str]:
    return [f"http://{node.host}:2380"]


class Etcd:
    def __init__(self, node: Node) -> None:
        self.http = Http(node, 2379)

    def call(self, path: str, *, tolerated: str | None = None, **request: Any) -> Any:
        status, body = self.http.request("POST", "/v3/" + path, json.dumps(request))
        reply = json.loads(body)
        if status != 200 and not (tolerated and tolerated in body):
            is_refused = any(refusal in body for refusal in REFUSALS)
            raise (NoEffect if is_refused else OSError)(reply["message"])
        return reply

    def on_keys(self, path: str, **request: Any) -> Any:
        reply = self.call("kv/" + path, **request)
        revision(int(reply["header"]["revision"]))
        return reply

    def put(self, key: str, value: str) -> None:
        self.on_keys("put", key=encode(key), value=encode(value))

    def get(self, key: str) -> str | None:
        return value_in(self.on_keys("range", key=encode(key)))

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        named = {"key": encode(key)}
        condition = {"target": "VALUE", "value": encode(expected)} if expected else {"target": "VERSION", "version": "0"}
        put = {"request_put": {**named, "value": encode(value)}}
        reply = self.on_keys("txn", compare=[named | condition], success=[put], failure=[{"request_range": named}])
        return expected if reply.get("succeeded") else value_in(reply["responses"][0]["response_range"])

    def delete(self, key: str) -> None:
        reply = self.call("kv/deleterange", key=encode(key))
        # Otherwise it has made no revision.
        if "deleted" in reply:
            revision(int(reply["header"]["revision"]))

    def watch(self) -> Iterator[tuple[int, str, str | None]]:
        _, chunks = self.http.stream("POST", "/v3/watch", json.dumps({"create_request": ALL_KEYS}))
        rest = b""
        for chunk in chunks:
            *lines, rest = (rest + chunk).split(b"\n")
            for line in lines:
                result = json.loads(line)["result"]
                if result.get("canceled"):
                    return
                for pair in (event["kv"] for event in result.get("events", [])):
                    yield int(pair["mod_revision"]), decode(pair["key"]), decode(pair.get("value", ""))

    def state(self) -> str:
        # Each member answers a read from its own store.
        reply = self.call("kv/range", **ALL_KEYS)
        pairs = (f"{decode(pair['key'])}={decode(pair['value'])}@{pair['mod_revision']}" for pair in reply.get("kvs", []))
        return ", ".join([f"revision {reply['header']['revision']}", *pairs])

    def leader(self) -> bool:
        status = self.call("maintenance/status")
        return status.get("leader") == status["header"]["member_id"]

    def administer_compact(self) -> None:
        current = self.call("kv/range", key=encode("any"))["header"]["revision"]
        self.call("kv/compaction", tolerated="has been compacted", revision=current)

    def administer_defragment(self) -> None:
        self.call("maintenance/defragment")

    def join(self, node: Node) -> None:
        self.call("cluster/member/add", tolerated="already exist", peerURLs=peer_urls(node))

    def remove(self, node: Node) -> None:
        for member in self.call("cluster/member/list")["members"]:
            if member["peerURLs"] == peer_urls(node):
                self.call("cluster/member/remove", ID=member["ID"])

    def close(self) -> None:
        self.http.close()


serve(Etcd, consecutive=True)
