"""Six metadata nodes that each hold only some groups. Ranges split by load and replicas move while nodes are killed. Then what
could assume that a node has every group: health, restarts, receipts, the master key, draining, and recovery from a lost quorum."""

import json
import subprocess
from pathlib import Path

from cluster import Cluster, ClusterLoad, check_cluster, filled
from outcome import check, check_equal, run_test, say, wait_until
from ranges import ALL_ROLES, is_even, ranges, replicas_on_drives, settled, wait_placed
from server import binary, pause

BUCKET = "data"
SIZES = (300, 2000, 40_000)
NODES = [f"n{number}" for number in range(1, 7)]


def members(cluster, group):
    return next(item["members"] for item in wait_until(lambda: settled(cluster), 60, "leaders") if item["group"] == group)


def place(cluster, group, wanted):
    have = members(cluster, group)
    for source, target in zip(sorted(set(have) - set(wanted)), sorted(set(wanted) - set(have))):
        cluster.admin("range", "move", group, "--from", source, "--to", target, "--wait=90")


def split_by_load(cluster, ledger):
    load = ClusterLoad(cluster, ledger, BUCKET, rest=0.01, workers=4, keys_per_worker=30, sizes=SIZES, seed=7).start()
    cluster.admin("range", "auto", "on", "--split-rate", "10", "--split-after", "2s")
    for count, victim in ((2, "n2"), (3, "n4"), (4, "n1")):
        wait_until(lambda count=count: len(settled(cluster) or []) >= count, 180, f"{count} ranges by load", step=0.3)
        cluster.kill(victim)
        pause(2)
        cluster.start(victim)
        cluster.wait_up()
    cluster.admin("range", "auto", "on", "--split-rate", "5000")
    wait_placed(cluster, lambda items: is_even(items, NODES), "the groups spread")
    cluster.admin("range", "auto", "off")
    wait_placed(cluster, bool, "the last move ends")
    return load


def move_from_absent_node(cluster):
    """It drops its replica when it is back, and can take the group again."""
    place(cluster, 1, ["n3", "n5", "n6"])
    cluster.kill("n6")
    wait_until(lambda: cluster.admin("range", "move", 1, "--from", "n6", "--to", "n4", "--wait=90", code=None).returncode == 0,
               120, "the replica of a node that is down moves")
    check(1 in replicas_on_drives(cluster, "n6"), "a node that is down has lost its files")
    cluster.start("n6")
    cluster.wait_up()
    wait_placed(cluster, bool, "n6 drops its replica")
    place(cluster, 1, ["n4", "n5", "n6"])
    say("a replica left a node that was down, and came back")


def check_operations(cluster, ledger):
    cluster.kill(*NODES)
    cluster.start(*NODES)
    cluster.wait_up()
    wait_placed(cluster, bool, "the groups after a restart of all")
    check_cluster(cluster, ledger, "after every node was killed")
    wait_until(lambda: not [p for p in cluster_status(cluster)["problems"] if "METADATA" in p["code"] or "GROUP" in p["code"]],
               60, "the metadata is healthy", step=0.5)
    stopping = cluster.admin("--json", "node", "ok-to-stop", "n4", "n5", code=None)
    check("metadata group 1 needs 2" in stopping.stdout, f"two members of group 1 may stop: {stopping.stdout}{stopping.stderr}")
    check(cluster.s3().create_bucket("secret").ok and cluster.s3().put("secret", "k", b"x").ok, "a bucket to destroy")
    receipt = json.loads(cluster.admin("destroy", "bucket", "secret", "--confirm", "secret", timeout=240).stdout)
    check_equal(receipt["tracesErasedOn"], NODES, f"the clean nodes of {receipt}")
    cluster.admin("cluster", "rotate-master-key", "--wait=180", timeout=240)
    check_cluster(cluster, ledger, "under another master key")


def cluster_status(cluster):
    return json.loads(cluster.admin("--json", "cluster", "status", code=None).stdout or '{"problems": [{"code": "GROUP"}]}')


def drain(cluster, ledger):
    cluster.add()
    cluster.admin("node", "drain", "n5", "--yes", "--wait=240", timeout=300)
    wait_placed(cluster, lambda items: all("n5" not in item["members"] for item in items), "n5 holds no group")
    cluster.admin("node", "remove", "n5", "--yes")
    cluster.kill("n5", signal="TERM")
    cluster.forget("n5")
    check_cluster(cluster, ledger, "without n5")


def recover(cluster, name, *arguments, code=0):
    command = [binary(), "recover-metadata", "--config", cluster.nodes[name]["config"], "--lost", "n6,n7", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    check(done.returncode == code, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def lose_two(cluster, ledger):
    """Groups 1 and 2 lose their quorum, and each has another survivor. Group 0 keeps its own."""
    for item in ranges(cluster)["items"][1:]:
        place(cluster, item["group"], {1: ["n4", "n6", "n7"], 2: ["n3", "n6", "n7"]}.get(item["group"], ["n1", "n2", "n6"]))
    wait_placed(cluster, bool, "the groups are where the test wants them")
    cluster.wait_jobs()
    cluster.kill("n6", "n7")
    wait_until(lambda: "GROUP_WITHOUT_LEADER" in [p["code"] for p in cluster_status(cluster)["problems"]], 60, "the alarm")
    cluster.kill("n2", signal="TERM")
    check("nothing to recover here" in recover(cluster, "n2", "--yes", code=1), "a group with a quorum is recovered")
    cluster.start("n2")
    for name, group, other in (("n4", 1, "n3"), ("n3", 2, "n4")):
        cluster.kill(name, signal="TERM")
        report = recover(cluster, name, "--yes")
        check(report.count("may be lost") == 1 and f"Group {group}: the log" in report, f"the report: {report}")
        check(name == "n3" or f"run this command on {other}" in report, f"the other survivor is not named: {report}")
        cluster.start(name)
    lost = {name: cluster.nodes[name] for name in ("n6", "n7")}
    cluster.start(*lost, wait=False)
    for name, node in lost.items():
        wait_until(lambda node=node: "fenced off" in Path(node["log"]).read_text(), 60, f"{name} stops")
        cluster.forget(name)
    wait_placed(cluster, lambda items: not any(set(lost) & set(item["members"]) for item in items), "three members each")
    check_cluster(cluster, ledger, "after the recovery")


def body(directory):
    settings = [ALL_ROLES, 'n7:cluster.roles=["gateway", "metadata"]']  # n7 is lost with n6, which the data must survive
    with Cluster(directory / "cluster", nodes=6, drives_per_node=2, settings=settings) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, count=4)
        load = split_by_load(cluster, ledger)
        move_from_absent_node(cluster)
        load.stop()
        ledger.quiesce()
        check_cluster(cluster, ledger, "after splits and moves")
        check_operations(cluster, ledger)
        drain(cluster, ledger)
        lose_two(cluster, ledger)


if __name__ == "__main__":
    run_test(body)
