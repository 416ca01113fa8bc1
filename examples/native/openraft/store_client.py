"""Uses the store through its HTTP interface, which src/lib.rs describes."""

from __future__ import annotations

import json

from seaworthy_client import Http, Node, NoEffect, quote, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

NOT_THE_LEADER = 421


class Store:
    def __init__(self, node: Node) -> None:
        self.http = Http(node, 8000)

    def call(self, method: str, path: str, body: str = "") -> Any:
        status, answer = self.http.request(method, path, body, {"Content-Type": "application/json"})
        if status != 200:
            raise (NoEffect if status == NOT_THE_LEADER else OSError)(answer)
        return json.loads(answer)

    def write(self, command: str, **fields: str | None) -> str | None:
        previous: str | None = self.call("POST", "/write", json.dumps({command: fields}))["previous"]
        return previous

    def put(self, key: str, value: str) -> None:
        self.write("put", key=key, value=value)

    def get(self, key: str) -> str | None:
        value: str | None = self.call("GET", "/keys/" + quote(key))
        return value

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        return self.write("compare_and_swap", key=key, expected=expected or None, value=value)

    def delete(self, key: str) -> None:
        self.write("delete", key=key)

    def state(self) -> str:
        return json.dumps(self.call("GET", "/node/replica")["state"])

    def leader(self) -> bool:
        return bool(self.call("GET", "/node/status")["leads"])

    def administer_snapshot(self) -> None:
        self.call("POST", "/node/snapshot")

    def close(self) -> None:
        self.http.close()


serve(Store, value_max=20_000)
