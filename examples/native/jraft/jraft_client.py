"""Uses the keys of Store.java."""

import json

from seaworthy_client import Node, NoEffect, Socket, serve


def decode(field: str) -> str | None:
    return json.loads(field) if field else None


class Store:
    def __init__(self, node: Node) -> None:
        self.socket = Socket(node, 8000)

    def call(self, name: str, *arguments: str | None) -> str:
        # JSON escapes tabs and line breaks.
        fields = [json.dumps(argument) if argument else "" for argument in arguments]
        self.socket.send("\t".join([name, *fields]).encode() + b"\n")
        outcome, _, text = self.socket.receive_line().decode().partition("\t")
        if outcome == "refused":
            raise NoEffect(text)
        if outcome != "ok":
            raise OSError(text)
        return text

    def put(self, key: str, value: str) -> None:
        self.call("put", key, value)

    def get(self, key: str) -> str | None:
        return decode(self.call("get", key))

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        return decode(self.call("swap", key, value, expected))

    def delete(self, key: str) -> None:
        self.call("put", key, None)

    def state(self) -> str:
        return self.call("state")

    def leader(self) -> bool:
        return self.call("leader") == "true"

    def administer_snapshot(self) -> None:
        self.call("snapshot")

    def administer_transfer(self) -> None:
        self.call("transfer")

    def close(self) -> None:
        self.socket.close()


serve(Store, value_max=300_000)
