"""Stores each key as a file in SeaweedFS. The filer gets the calls, and the masters are asked who leads."""

from __future__ import annotations

import json

from seaworthy_client import Http, Node, quote, serve

PORTS = {"filer": 8888, "master": 9333}


class SeaweedFs:
    def __init__(self, node: Node) -> None:
        self.http = Http(node, PORTS[node.role])

    def close(self) -> None:
        self.http.close()

    def setup(self) -> None:
        # The first write creates a volume. The master then holds up all further writes until it has led for 15 s.
        self.put("setup", "first")
        self.put("setup", "second")

    def put(self, key: str, value: str) -> None:
        status, body = self.http.request("PUT", f"/keys/{quote(key)}?fsync=true", value)
        if status >= 300:
            raise OSError(f"status {status}: {body}")

    def get(self, key: str) -> str | None:
        status, body = self.http.request("GET", f"/keys/{quote(key)}")
        if status not in (200, 404):
            raise OSError(f"status {status}: {body}")
        return body if status == 200 else None

    def leader(self) -> bool:
        _, body = self.http.request("GET", "/cluster/status")
        return bool(json.loads(body).get("IsLeader"))


serve(SeaweedFs)
