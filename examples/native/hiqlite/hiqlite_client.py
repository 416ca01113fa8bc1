"""A client for the server in `src/main.rs`. It keeps its keys in one table of hiqlite."""

from __future__ import annotations

import json

from seaworthy_client import Http, Node, NoEffect, founders, serve

SELECT = "SELECT json_array(key, value) AS line FROM pairs WHERE value NOT NULL"


def literal(text: str | None) -> str:
    return "'" + text.replace("'", "''") + "'" if text else "NULL"


def value_of(key: str) -> str:
    return f"(SELECT value FROM pairs WHERE key = {literal(key)})"


def parse_pairs(lines: str) -> dict[str, str | None]:
    return dict(map(json.loads, lines.splitlines()))


class Connection:
    def __init__(self, node: Node) -> None:
        self.http = Http(node, 8000)

    def close(self) -> None:
        self.http.close()

    def call(self, path: str, statement: str = "") -> str:
        status, body = self.http.request("POST", path, statement)
        if status != 200:
            raise OSError(f"{status}: {body}")
        return body

    def setup(self) -> None:
        if int(self.call("/voters")) < len(founders()):
            raise NoEffect("some nodes have not joined yet")
        self.call("/execute", "CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value TEXT, previous TEXT)")

    def put(self, key: str, value: str) -> None:
        self.call("/execute", f"REPLACE INTO pairs (key, value) VALUES ({literal(key)}, {literal(value)})")

    def get(self, key: str) -> str | None:
        return parse_pairs(self.call("/query", f"{SELECT} AND key = {literal(key)}")).get(key)

    def delete(self, key: str) -> None:
        self.call("/execute", f"DELETE FROM pairs WHERE key = {literal(key)}")

    def range(self, prefix: str) -> dict[str, str | None]:
        return parse_pairs(self.call("/query", f"{SELECT} AND key GLOB {literal(prefix + '*')}"))

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        return self.transact([key], {key: expected}, {key: value})[key]

    def transact(self, reads: list[str], conditions: dict[str, str | None], writes: dict[str, str]) -> dict[str, str | None]:
        # hiqlite's transactions return no rows, so this is one statement. SQLite computes all rows before it writes one.
        holds = " AND ".join(f"{value_of(key)} IS {literal(expected)}" for key, expected in conditions.items()) or "true"
        values = {key: value_of(key) for key in reads}
        values |= {key: f"iif({holds}, {literal(value)}, {value_of(key)})" for key, value in writes.items()}
        rows = ", ".join(f"({literal(key)}, {value})" for key, value in values.items())
        statement = (
            f"WITH new AS MATERIALIZED (VALUES {rows}) INSERT INTO pairs (key, value) SELECT * FROM new WHERE true "
            "ON CONFLICT DO UPDATE SET previous = value, value = excluded.value RETURNING json_array(key, previous) AS line"
        )
        found = parse_pairs(self.call("/execute", statement))
        return {key: found[key] for key in reads}

    def state(self) -> str:
        return json.dumps(parse_pairs(self.call("/query-local", f"{SELECT} ORDER BY key")))

    def leader(self) -> bool:
        return self.call("/role") == "Leader"


# A log entry must fit into the smallest `wal_size`.
serve(Connection, value_max=2000)
