"""Nodes notice that the others are distant, and a download then takes from them only the shards that its own node lacks."""

from lockstep import LockstepTrio
from outcome import check, run_test, say, wait_until
from payload import stream

SMALL, LARGE = stream(1, 65536), stream(2, 16 << 20)
RECEIVED = "gabion_rpc_received_bytes_total"


def share_from_others(node):
    check(node.s3().put("far", "small", SMALL).ok, "a small upload, which measures the round trip")
    before = node.metric_sum(RECEIVED)
    check(node.s3().get("far", "large").body == LARGE, "the download differs")
    return (node.metric_sum(RECEIVED) - before) / len(LARGE)


def body(directory):
    trio = LockstepTrio(directory)
    client = trio.nodes[0].s3()
    check(client.create_bucket("far").ok and client.put("far", "large", LARGE).ok, "the object")
    trio.delay = 0.005

    def uses_own_parity():
        # With 2+2, the nodes together lack two shards of each block, but four data shards.
        shares = [share_from_others(node) for node in trio.nodes]
        say(f"from other nodes: {', '.join(f'{share:.0%}' for share in shares)}")
        return sum(shares) < 1.1

    wait_until(uses_own_parity, 60, "downloads use the parity of their own node")
    trio.nodes[2].kill()
    for node in trio.nodes[:2]:
        wait_until(lambda node=node: node.s3().get("far", "large").body == LARGE, 60, "a download without the third node")


if __name__ == "__main__":
    run_test(body)
