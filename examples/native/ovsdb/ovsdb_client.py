"""Stores each key as a row in ovsdb-server, with the JSON-RPC of RFC 7047."""

from __future__ import annotations

import json

from seaworthy_client import Node, Socket, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

# A node answers a transaction that changes nothing from its own replica. A new row sends each one through the log.
FENCE: list[Json] = [{"op": "delete", "table": "Fence", "where": []}, {"op": "insert", "table": "Fence", "row": {}}]

SELECT_ALL: Json = {"op": "select", "table": "Entry", "where": [], "columns": ["key", "value"]}


def deletion(key: str) -> Json:
    return {"op": "delete", "table": "Entry", "where": [["key", "==", key]]}


class Ovsdb:
    def __init__(self, node: Node) -> None:
        self.socket = Socket(node, 6640)

    def close(self) -> None:
        self.socket.close()

    def send(self, **message: object) -> None:
        self.socket.send(json.dumps(message).encode())

    def receive(self) -> Any:
        """Reads one object. Nothing but its last brace marks its end."""
        text = bytearray()
        depth = 0
        is_in_string = False
        while True:
            byte = self.socket.receive(1)
            text += byte
            if byte == b"\\":
                text += self.socket.receive(1)
            elif byte == b'"':
                is_in_string = not is_in_string
            elif byte in b"{}" and not is_in_string:
                depth += 1 if byte == b"{" else -1
                if depth == 0:
                    return json.loads(text)

    def run(self, *operations: Json) -> dict[str, str]:
        """Runs a transaction, and returns the entries that its first operation has selected."""
        self.send(id=0, method="transact", params=["Store", *operations])
        answer = self.receive()
        while "method" in answer:  # The server probes an idle connection.
            self.send(id=answer["id"], result=answer["params"], error=None)
            answer = self.receive()

        for part in [answer, *(answer.get("result") or [])]:
            if part and part.get("error"):
                raise OSError(json.dumps(part))
        return {row["key"]: row["value"] for row in answer["result"][0].get("rows", [])}

    def put(self, key: str, value: str) -> None:
        self.run(deletion(key), {"op": "insert", "table": "Entry", "row": {"key": key, "value": value}})

    def get(self, key: str) -> str | None:
        return self.range(key).get(key)

    def delete(self, key: str) -> None:
        self.run(deletion(key), *FENCE)

    def range(self, prefix: str) -> dict[str, str]:
        return {key: value for key, value in self.run(SELECT_ALL, *FENCE).items() if key.startswith(prefix)}

    def state(self) -> str:
        return json.dumps(sorted(self.run(SELECT_ALL).items()))


serve(Ovsdb)
