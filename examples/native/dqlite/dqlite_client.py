"""Uses the table of dqlite's demo as a key-value store, and dqlite's wire protocol to administer the cluster."""

import os

from seaworthy_client import Http, Node, NoEffect, Socket, quote, serve

PORT = 7000
PROTOCOL = 1

# Types of requests, and of the response that reports an error.
LEADER = 0
REMOVE = 14
CLUSTER = 16
TRANSFER = 17
FAILURE = 0

# The format of a list of members that has their roles, and one of the roles.
WITH_ROLES = 1
VOTER = 0

# The protocol pads each field to words of this size.
WORD = 8


class Response:
    def __init__(self, body: bytes) -> None:
        self.rest = body

    def number(self) -> int:
        word, self.rest = self.rest[:WORD], self.rest[WORD:]
        return int.from_bytes(word, "little")

    def text(self) -> str:
        text = self.rest.partition(b"\0")[0]
        self.rest = self.rest[(len(text) // WORD + 1) * WORD:]
        return text.decode()


def request(node: Node, kind: int, argument: int = 0) -> Response:
    socket = Socket(node, PORT)
    try:
        # A header has the number of words in four bytes, and then the type.
        socket.send(b"".join(word.to_bytes(WORD, "little") for word in (PROTOCOL, 1 | kind << 32, argument)))
        header = socket.receive(WORD)
        response = Response(socket.receive(int.from_bytes(header[:4], "little") * WORD))
    finally:
        socket.close()

    if header[4] == FAILURE:
        raise OSError(f"error {response.number()}: {response.text()}")
    return response


def address(node: Node) -> str:
    return f"{node.ip}:{PORT}"


def leader_known_to(node: Node) -> str:
    response = request(node, LEADER)
    response.number()
    return response.text()


def members_known_to(node: Node) -> list[tuple[int, str, int]]:
    """Returns the identifier, the address and the role of each member."""
    response = request(node, CLUSTER, WITH_ROLES)
    return [(response.number(), response.text(), response.number()) for _ in range(response.number())]


class Dqlite:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.http = Http(node, 8000)

    def call(self, method: str, key: str, body: str = "") -> str | None:
        status, answer = self.http.request(method, "/" + quote(key), body)
        if "no rows in result set" in answer:
            return None
        # The old demo answers an error with the status 200 too.
        if status != 200 or answer.startswith("Error: "):
            raise OSError(answer)
        return answer.removesuffix("\n")

    def put(self, key: str, value: str) -> None:
        self.call("PUT", key, value)

    def get(self, key: str) -> str | None:
        return self.call("GET", key)

    def leader(self) -> bool:
        return leader_known_to(self.node) == address(self.node)

    def other_voters(self, node: Node) -> list[int]:
        """Returns the voters except `node`. Refuses the operation unless the connection's own node leads, and knows one."""
        if not self.leader():
            raise NoEffect("the node does not lead")
        voters = [member for member, at, role in members_known_to(self.node) if role == VOTER and at != address(node)]
        if not voters:
            raise NoEffect("there is no other voter")
        return voters

    def administer_transfer(self) -> None:
        voters = self.other_voters(self.node)
        request(self.node, TRANSFER, voters[os.urandom(1)[0] % len(voters)])

    def remove(self, node: Node) -> None:
        # dqlite would also remove its last voter.
        self.other_voters(node)
        for member, at, _ in members_known_to(self.node):
            if at == address(node):
                request(self.node, REMOVE, member)
                return
        raise NoEffect(f"the leader knows no member {node.host}")

    def join(self, node: Node) -> None:
        """Does nothing: on an empty disk, the demo draws a new identifier, and asks the leader to add it."""

    def close(self) -> None:
        self.http.close()


serve(Dqlite, value_max=300_000)
