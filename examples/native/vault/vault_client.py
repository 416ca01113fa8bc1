"""Stores each key as a secret in Vault, with the root token that the table's `setup` has printed."""

from __future__ import annotations

import json

from seaworthy_client import Http, Node, founders, output, quote, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Vault:
    def __init__(self, node: Node) -> None:
        self.headers = {"X-Vault-Token": json.loads(output("init"))["root_token"]}
        self.http = Http(node, 8200)

    def close(self) -> None:
        self.http.close()

    def ask(self, method: str, path: str, **fields: str) -> Any:
        """Returns the answer, or `None` if it is empty or the secret is missing."""
        status, body = self.http.request(method, f"/v1/{path}", json.dumps(fields) if fields else "", self.headers)
        if status == 200:
            return json.loads(body)
        # A missing engine has this status too, but with an error.
        if status == 204 or (method == "GET" and status == 404 and json.loads(body)["errors"] == []):
            return None
        # Not even a redirect proves that a write has had no effect: the standby may have forwarded it first.
        raise OSError(f"status {status}: {body}")

    def setup(self) -> None:
        # New nodes get their votes only after some seconds. Until then, the cluster has no redundancy.
        servers = self.ask("GET", "sys/storage/raft/configuration")["data"]["config"]["servers"]
        voters = [server for server in servers if server["voter"]]
        if len(voters) < len(founders()):
            raise OSError(f"only {len(voters)} of the founders vote")
        if "store/" not in self.ask("GET", "sys/mounts")["data"]:
            self.ask("POST", "sys/mounts/store", type="kv")

    def put(self, key: str, value: str) -> None:
        self.ask("POST", f"store/{quote(key)}", value=value)

    def get(self, key: str) -> str | None:
        secret = self.ask("GET", f"store/{quote(key)}")
        return str(secret["data"]["value"]) if secret else None

    def delete(self, key: str) -> None:
        self.ask("DELETE", f"store/{quote(key)}")

    def leader(self) -> bool:
        return bool(self.ask("GET", "sys/leader").get("is_self"))


serve(Vault)
