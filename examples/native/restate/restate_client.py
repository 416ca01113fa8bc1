"""Uses the Raft store of Restate's metadata as a key-value store, and administers the log of its only partition.

It asks the store itself. Each node also has a proxy, but that repeats a write after a change of the leader.
There is no `state`, because a follower does not show its data.
"""

from binascii import crc32

from seaworthy_client import Http, Node, NoEffect, serve
from small_grpc import Grpc, GrpcError, Message, field

STORE = "/restate.metadata_server_svc.MetadataServerSvc/"
CLUSTER = "/restate.cluster_ctrl.ClusterCtrlSvc/"
NODE = "/restate.node_ctl_svc.NodeCtlSvc/"

# The preconditions of a write.
ALWAYS, IF_ABSENT, IF_VERSION = field(1, 1), field(1, 2), field(1, 3)

# Two statuses of gRPC.
FAILED_PRECONDITION, UNAVAILABLE = 9, 14

# A node gives these reasons before it proposes a write. After "lost leadership", which has the same status, the write may commit.
REFUSALS = ("not leader", "Not being part of")

# The status of a node that belongs to the Raft cluster of the store.
MEMBER = 3

UNKNOWN_INVOCATION = "inv_1gdJBtdVEcM942bjcDmb1c1khoaJe11Hbz"


def version_of(value: str) -> bytes:
    """Returns a checksum as the version, which the writer chooses. A counter would repeat after a deletion.

    The store expects versions to rise. With these it may refuse a swap that could have succeeded.
    """
    return field(1, crc32(value.encode()) or 1)


class Restate:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.grpc = Grpc(node, 5122)

    def close(self) -> None:
        self.grpc.close()

    def call(self, method: str, key: str, fields: bytes = b"") -> Message:
        try:
            return self.grpc.call(STORE + method, field(1, key.encode()) + fields)
        except GrpcError as error:
            is_refused = error.status == UNAVAILABLE and any(reason in str(error) for reason in REFUSALS)
            if is_refused or error.status == FAILED_PRECONDITION:
                raise NoEffect(error) from error
            raise

    def put(self, key: str, value: str, precondition: bytes = ALWAYS) -> None:
        versioned = field(1, version_of(value)) + field(2, value.encode())
        self.call("Put", key, field(2, versioned) + field(3, precondition))

    def get(self, key: str) -> str | None:
        return self.call("Get", key).message(1).text(2) or None

    def delete(self, key: str) -> None:
        self.call("Delete", key, field(2, ALWAYS))

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str | None:
        # A failed precondition does not name the value, so read that first.
        found = self.get(key)
        if found == (expected or None):
            self.put(key, value, IF_VERSION + field(2, version_of(found)) if found else IF_ABSENT)
        return found

    def leader(self) -> bool:
        # The bootstrap waits for this answer, and so until the node votes.
        status = self.grpc.call(STORE + "Status")
        if status.number(1) != MEMBER:
            raise OSError("the node has not joined the store")
        return status.number(3) == self.node.id

    def remove(self, node: Node) -> None:
        """Removes a node from the store. There is no `join`: Restate rejects a known node with an empty disk."""
        # For RemoveNode, unlike for a write, "not leader" can also follow a proposal. So ask first.
        if not self.leader():
            raise NoEffect("the node does not lead")
        self.grpc.call(STORE + "RemoveNode", field(1, node.id))

    def administer_compact(self) -> None:
        """Compacts all databases of this node."""
        self.grpc.call(NODE + "TriggerCompaction")

    def administer_seal_log(self) -> None:
        self.grpc.call(CLUSTER + "SealChain")

    def administer_extend_log(self) -> None:
        """Seals the last segment of the log, and adds a new one."""
        self.grpc.call(CLUSTER + "SealAndExtendChain")

    def administer_find_tail(self) -> None:
        self.grpc.call(CLUSTER + "FindTail")

    def administer_purge(self) -> None:
        """Purges an invocation that does not exist. That appends a command to the log, and needs no service."""
        http = Http(self.node, 9070)
        try:
            status, body = http.request("PATCH", f"/invocations/{UNKNOWN_INVOCATION}/purge")
        finally:
            http.close()
        if status != 404 or UNKNOWN_INVOCATION not in body:
            raise OSError(f"status {status}: {body}")


serve(Restate, value_max=60_000)
