"""A client for r-nacos. Each key is a configuration in one group."""

from __future__ import annotations

import json

from seaworthy_client import Http, Node, NoEffect, founders, quote, serve

CONFIGS = "/nacos/v1/cs/configs?group=seaworthy"
METRICS = "/nacos/v1/raft/metrics"


class Connection:
    def __init__(self, node: Node) -> None:
        self.node = node

        # Fails at once if the node is down. Each request then connects again, because r-nacos closes idle connections.
        Http(node, 8848).close()

    def call(self, method: str, path: str, form: str = "") -> str:
        http = Http(self.node, 8848)
        try:
            status, body = http.request(method, path, form, {"Content-Type": "application/x-www-form-urlencoded"})
        finally:
            http.close()
        if (status, body) == (404, "config data not exist"):
            return ""
        if status != 200:
            raise OSError(f"{status}: {body}")
        return body

    def setup(self) -> None:
        members = json.loads(self.call("GET", METRICS))["membership_config"]["members"]
        if len(members) < len(founders()):
            raise NoEffect("some nodes have not joined yet")

    def put(self, key: str, value: str) -> None:
        self.call("POST", f"{CONFIGS}&dataId={quote(key)}", f"content={quote(value)}")

    def get(self, key: str) -> str:
        return self.call("GET", f"{CONFIGS}&dataId={quote(key)}")

    def delete(self, key: str) -> None:
        self.call("DELETE", f"{CONFIGS}&dataId={quote(key)}")

    def state(self) -> str:
        page = json.loads(self.call("GET", f"{CONFIGS}&search=accurate&pageNo=1&pageSize=10000"))
        return json.dumps({item["dataId"]: item["md5"] for item in page["pageItems"]}, sort_keys=True)

    def leader(self) -> bool:
        role: str = json.loads(self.call("GET", METRICS))["state"]
        return role == "Leader"


# Each node answers reads from its own memory.
serve(Connection, stale_reads=True, value_max=20000)
