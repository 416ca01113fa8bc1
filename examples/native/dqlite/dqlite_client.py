"""Uses the table of dqlite's demo as a key-value store."""

from seaworthy_client import Http, Node, quote, serve


class Dqlite:
    def __init__(self, node: Node) -> None:
        self.http = Http(node, 8000)

    def call(self, method: str, key: str, body: str = "") -> str:
        # The demo answers an error with the status 200 too.
        status, answer = self.http.request(method, "/" + quote(key), body)
        if status != 200 or (answer.startswith("Error: ") and "no rows in result set" not in answer):
            raise OSError(answer)
        return answer.removesuffix("\n")

    def put(self, key: str, value: str) -> None:
        self.call("PUT", key, value)

    def get(self, key: str) -> str | None:
        answer = self.call("GET", key)
        return None if answer.startswith("Error: ") else answer

    def close(self) -> None:
        self.http.close()


serve(Dqlite, value_max=300_000)
