"""Tells Seaworthy how to use your server. Change it to your API, and run `seaworthy check-node`.

`seaworthy_client.py` lists the further methods, such as `leader` and `watch`. See `seaworthy manual servers`.
"""

from seaworthy_client import Http, Node, quote, serve


class Store:
    """A connection to one node."""

    def __init__(self, node: Node) -> None:
        self.http = Http(node, 8000)

    def put(self, key: str, value: str) -> None:
        # An exception means that the write may have happened. Never send it again.
        # Raise `NoEffect` if it certainly has not, for example if a follower refuses it.
        status, body = self.http.request("PUT", "/keys/" + quote(key), value)
        if status >= 300:
            raise OSError(f"status {status}: {body}")

    def get(self, key: str) -> str | None:
        status, body = self.http.request("GET", "/keys/" + quote(key))
        if status == 404:
            return None
        if status >= 300:
            raise OSError(f"status {status}: {body}")
        return body

    def close(self) -> None:
        self.http.close()


# Set `stale_reads` if your server does not promise that a read sees every earlier write.
serve(Store, stale_reads=False)
