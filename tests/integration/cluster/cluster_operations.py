"""What operators do to a cluster that serves: a drive is added to a running node, drained and removed; a node is drained, taken
back, drained again and removed; one is lost, and another takes its place; jobs are paused, resumed and cancelled. Every object has
its bytes after each step, and a restart finds everything as it was left. No command for operators of clusters is in the
documentation that was not given here."""

import re
from pathlib import Path

from cluster import Cluster, check_cluster, filled
from health import wait_settled
from load import KIB, MIB
from outcome import check, check_equal, run_test, say, wait_until

BUCKET = "data"
SIZES = (300, 20 * KIB, 200 * KIB, 1 * MIB)
DOCS = Path(__file__).resolve().parents[3] / "docs"
RUNBOOKS = ("operate/cluster.md", "operate/drives.md", "operate/drive-problems.md", "operate/repair.md",
            "operate/recover-from-failures.md", "operate/storage-classes.md")


def drive(cluster, name):
    return next((d for d in cluster.drives() if d["name"] == name), None)


def drives(cluster, ledger):
    home = Path(cluster.nodes["n4"]["drives"][0]).parent
    added, strange = home / "extra", home / "strange"
    added.mkdir()
    strange.mkdir()
    (strange / "file").write_text("somebody's")
    done = cluster.admin("drive", "add", "n4", strange, "--yes", code=2)
    check("not empty" in done.stderr, f"it does not say why: {done.stderr}")
    cluster.admin("drive", "add", "n4", home / "missing", "--yes", code=2)
    plan = cluster.admin_json("drive", "add", "n4", added, "--dry-run")
    check_equal((plan["before"]["drives"], plan["after"]["drives"]), (15, 16), "drives before and after")
    check_equal(list(added.iterdir()), [], "a dry run writes nothing")
    cluster.admin("drive", "add", "n4", added, "--yes", "--wait=120", timeout=180)
    wait_until(lambda: drive(cluster, "n4/extra")["shards"] > 0, 20, "the new drive holds shards", step=0.3)
    wait_settled(cluster, healthy=False)
    check_cluster(cluster, ledger, "with a drive added")
    cluster.kill("n4", signal="TERM")
    cluster.start("n4")
    cluster.wait_up()
    wait_until(lambda: drive(cluster, "n4/extra")["state"] == "up", 20, "the node knows the new drive after a restart", step=0.3)
    cluster.admin("drive", "weight", "n4/extra", "1GiB", "--yes", "--wait=120", timeout=180)
    check(drive(cluster, "n4/extra")["fixedWeight"], "the weight is not fixed")
    check("device" in cluster.admin("doctor", code=None).stdout, "the doctor does not see that the drives share a device")
    cluster.admin("drive", "remove", "n4/extra", "--yes", code=5)
    cluster.admin("drive", "drain", "n4/extra", "--yes", "--wait=120", timeout=180)
    cluster.admin("drive", "drain", "n4/extra", "--yes", code=1)  # it is so already
    cluster.admin("drive", "remove", "n4/extra", "--yes")
    check(drive(cluster, "n4/extra") is None, "the removed drive is still listed")
    check_cluster(cluster, ledger, "with the drive removed")
    bigger = home / "bigger"
    bigger.mkdir()
    old = f"n4/{Path(cluster.nodes['n4']['drives'][0]).name}"
    cluster.admin("drive", "replace", old, "--with", bigger, "--yes", "--wait=120", timeout=180)
    check(drive(cluster, old) is None, "the replaced drive is still listed")
    wait_until(lambda: drive(cluster, "n4/bigger")["shards"] > 0, 20, "the bigger drive holds shards", step=0.3)
    check_cluster(cluster, ledger, "with a drive replaced")


def nodes(cluster, ledger):
    wait_until(lambda: cluster.admin("node", "ok-to-stop", "n4", code=None).returncode == 0, 60, "n4 may stop", step=0.5)
    cluster.admin("node", "maintenance", "n4", "--for", "2h")
    cluster.admin("node", "maintenance", "n4", "--for", "0")
    cluster.admin("node", "drain", "n4", "--yes")
    check_equal([n["state"] for n in cluster.admin_json("node", "ls")["items"] if n["name"] == "n4"], ["draining"], "n4")
    cluster.admin("node", "undrain", "n4", "--yes", "--wait=120", timeout=180)
    cluster.wait_jobs()
    check_cluster(cluster, ledger, "with a node drained and taken back")


def leader(cluster, ledger):
    """The node that leads leaves the cluster: it hands over, leaves the metadata and gives its data away."""
    name = cluster.leader()
    number = cluster.number_of(name)
    cluster.admin("node", "drain", number, "--yes", code=5)  # no other node can take its vote
    cluster.admin("node", "drain", number, "--allow-fewer-voters", "--yes", "--wait=120", timeout=180)
    cluster.wait_jobs()
    wait_until(lambda: number not in [m["node"] for m in cluster.admin_json("raft", "status")["items"][0]["members"]], 30,
               "the drained node leaves the metadata", step=0.3)
    cluster.admin("node", "remove", number, "--yes")
    check(cluster.leader() != name, "a node that was removed leads")
    cluster.kill(name, signal="TERM")
    cluster.forget(name)
    cluster.wait_up()
    check_cluster(cluster, ledger, "with the leader gone")


def lost_node(cluster, ledger):
    cluster.admin("node", "add")
    cluster.add()
    cluster.wait_jobs()
    name = next(name for name in reversed(cluster.nodes) if name != cluster.leader())
    number = cluster.number_of(name)
    cluster.kill(name)
    wait_until(lambda: cluster.admin("node", "give-up", number, "--yes", "--wait=120", code=None, timeout=180).returncode == 0, 60,
               "the lost node is given up", step=0.5)
    cluster.admin("node", "remove", number, "--yes")
    cluster.forget(name)
    check_cluster(cluster, ledger, "with a node lost")


def metadata(cluster):
    cluster.admin("cluster", "init", "--listen", "127.0.0.1:9002", code=6)  # it is one
    cluster.admin("cluster", "rotate-authority", "--wait=60")
    cluster.admin("range", "split", "--bucket", BUCKET, "--key", "seed/2", "--yes", "--wait=60")
    cluster.admin("range", "split", "--bucket", BUCKET, "--yes", "--wait=60")
    status = cluster.admin_json("raft", "status")["items"][0]
    other = next(m["node"] for m in status["members"] if m["role"] == "voter" and m["node"] != status["leader"])
    cluster.admin("raft", "transfer", "--to", other)
    for looking in (("cluster", "status"), ("node", "ls"), ("ring", "show"), ("repair", "status"), ("range", "ls"),
                    ("status",), ("capacity",), ("scrub", "status"), ("orphans", "status"), ("lifecycle", "status"),
                    ("orphans", "start", "--wait=60"), ("scrub", "start", "--wait=60"), ("upgrade", "finish", "--yes"),
                    ("scrub", "start", "--deep", "--wait=60"), ("repair", "lost", "--wide")):
        cluster.admin(*looking)


def classes(cluster):
    cluster.admin("class", "set", "STANDARD_IA", "2+2", "--yes")
    check("STANDARD_IA" in cluster.admin("class", "ls").stdout, "the new class is not listed")
    cluster.admin("class", "default", "STANDARD_IA", "--tenant", "default")
    cluster.admin("class", "default", "STANDARD", "--tenant", "default")
    cluster.admin("class", "rm", "STANDARD_IA", "--yes")


def step_of(words):
    """Noun, verb and flags of a command; what it is given is the example's."""
    return " ".join(words[:2]), {word.partition("=")[0] for word in words if word.startswith("--")} - {"--yes", "--json"}


def check_runbook(cluster):
    pages = "".join((DOCS / name).read_text() for name in RUNBOOKS)
    steps = [step_of((a or b).split()) for a, b in re.findall(r"`gabion admin ([^`]+)`|^ *\$ gabion admin ([^#\n]+)", pages, re.M)]
    given = [step_of([word for word in words if word != "--json"]) for words in cluster.asked]
    missing = {f"{name} {' '.join(flags)}" for name, flags in steps if not any(n == name and flags <= f for n, f in given)}
    check(len(steps) > 20 and not missing, f"{len(steps)} commands are documented, and these were not given: {missing}")
    say(f"{len(steps)} steps that the documentation names were taken")


def jobs(cluster):
    cluster.admin("repair", "pause")
    cluster.admin("repair", "set-rate", "50MiB")
    job = cluster.admin("ring", "rebalance", "--yes").stdout.split()[-1]
    cluster.admin("job", "pause", job)
    cluster.admin("job", "watch", job, "--wait=2", code=7)
    cluster.admin("job", "resume", job)
    cluster.admin("job", "watch", job, "--wait=1", code=7)  # everything is paused still
    cluster.admin("repair", "resume")
    status = cluster.admin_json("repair", "status")
    check_equal((status["paused"], status["bytesPerSecond"]), (False, 50 << 20), "what holds for all nodes")
    cluster.admin("repair", "set-rate", "auto")
    cluster.admin("job", "watch", job, "--wait=60", code=0)
    cluster.admin("job", "show", job)
    cluster.admin("job", "cancel", job, code=6)
    scrub = cluster.admin("scrub", "start").stdout.strip()
    cancelled = cluster.admin("job", "cancel", scrub, code=None).returncode
    check(cancelled in (0, 6), f"cancelling a scrub ended with {cancelled}")
    say("jobs are paused, resumed and cancelled")
    cluster.admin("ring", "rebalance", "--partitions", "2048", "--yes", "--wait=120", timeout=180)


def body(directory):
    with Cluster(directory / "cluster", nodes=5, drives_per_node=3) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, count=6)
        drives(cluster, ledger)
        nodes(cluster, ledger)
        jobs(cluster)
        classes(cluster)
        leader(cluster, ledger)
        lost_node(cluster, ledger)
        metadata(cluster)
        check_runbook(cluster)
        for name in cluster.nodes:
            cluster.kill(name, signal="TERM")
        cluster.start(*cluster.nodes)
        cluster.wait_up()
        check_cluster(cluster, ledger, "after a restart of all")


if __name__ == "__main__":
    run_test(body)
