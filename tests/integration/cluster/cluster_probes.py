"""The probes about the cluster agree with what reads, writes and `node ok-to-stop` do, on both ports."""

from concurrent.futures import ThreadPoolExecutor

from outcome import check, check_equal, run_test, wait_until
from server import Server, run_admin
from trio import start_trio

MAINTENANCE = "cluster?maintenance=true"
DATA = bytes(300_000)


def probe(node, name):
    path = f"/minio/health/{name}"
    return {node.s3().send("GET", path, {"host": "localhost"}).status, node.admin(path)[0]}


def check_drives(directory):
    with Server(directory, drives=3) as node:
        node.s3().create_bucket("box")
        node.s3().put("box", "key", DATA)
        check_equal([probe(node, name) for name in ("cluster", "cluster/read", MAINTENANCE)], [{200}, {200}, {412}], "one node")
    node.drives[2].rename(directory / "gone")
    with node:
        check_equal(probe(node, "cluster"), {node.s3().put("box", "new", DATA).status, 503}, "writes without a drive")
        check_equal(probe(node, "cluster/read"), {node.s3().get("box", "key").status, 200}, "reads without a drive")


def check_nodes(directory):
    first, second, third = start_trio(directory, 2)
    for node in (first, second):
        wait_until(lambda node=node: probe(node, MAINTENANCE) == {200}, 120, "a node of three may stop")
    third.kill()
    with ThreadPoolExecutor(20) as pool:
        answers = list(pool.map(lambda node: probe(node, MAINTENANCE), [first, second] * 10))
    check_equal(answers, [{412}] * 20, "right after another node has stopped")
    check(run_admin(first, "node", "ok-to-stop", "n1").returncode != 0, "the command agrees")
    wait_until(lambda: probe(first, "cluster/read") == {200}, 60, "two nodes serve reads")
    second.kill()
    wait_until(lambda: probe(first, "cluster/read") == {503}, 60, "one node serves no reads")
    check_equal([probe(first, name) for name in ("live", "cluster", MAINTENANCE)], [{200}, {503}, {412}], "without a quorum")


def body(directory):
    check_drives(directory / "drives")
    check_nodes(directory / "nodes")


run_test(body)
