"""One node of three drives grows to four nodes. Status reports the old 2+1 data until it is re-encoded, which survives the loss of
the leader. Then the first node can be down: everything is readable, status is a warning, and a scrub names what it could not read."""

import json

from cluster import Cluster, check_cluster, filled
from health import codes, summary, survives, wait_settled
from load import KIB
from outcome import check, check_equal, run_test, say, wait_until

BUCKET = "data"
SIZES = (20 * KIB, 200 * KIB)
COUNT = 20
PATIENCE = 180


def wait_status(cluster, condition, what):
    def matching():
        done = cluster.admin("--json", "cluster", "status", code=None)
        status = json.loads(done.stdout) if done.returncode == 0 else None
        return status if status and condition(status) else None

    return wait_until(matching, PATIENCE, what, step=0.3)


def has_three_voters(cluster):
    members = cluster.admin_json("raft", "status")["items"][0]["members"]
    return sum(member["role"] == "voter" for member in members) == 3


def reencoding(status):
    return any(job["type"] == "reencode" and job["blocksDone"] > 0 for job in status["jobs"])


def body(directory):
    with Cluster(directory / "cluster", nodes=1, drives_per_node=3) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, COUNT)
        cluster.admin("repair", "pause")
        for _ in range(3):
            cluster.add(3)
        status = wait_status(cluster, lambda now: now["storageClass"] == "4+2", "the class has grown")
        check("DATA_UNDERPROTECTED" in codes(status), f"status does not warn: {status['problems']}")
        check_equal(status["redundancy"]["underprotectedBytes"], COUNT * sum(SIZES), "bytes at risk")
        check_equal(survives(status)[0], 0, "nodes that every object survives")

        wait_until(lambda: has_three_voters(cluster), PATIENCE, "the metadata has three voters", step=0.3)
        cluster.admin("repair", "set-rate", "256KiB")
        cluster.admin("repair", "resume")
        wait_status(cluster, reencoding, "the re-encoding is under way")
        leader = cluster.leader()
        cluster.kill(leader)
        cluster.start(leader)
        cluster.wait_up()
        cluster.admin("repair", "set-rate", "auto")
        status = wait_settled(cluster)
        check_equal(summary(status), "every object survives 1 node or 2 drives", "the summary")
        say("2+1 became 4+2")

        cluster.admin("scrub", "start", "--deep", f"--wait={PATIENCE}", timeout=PATIENCE + 30)
        check_equal(cluster.admin_json("scrub", "status")["job"]["findings"]["verifiedObjects"], COUNT * len(SIZES), "verified objects")

        cluster.kill("n1")
        status = wait_status(cluster, lambda now: "NODE_DOWN" in codes(now), "n1 is down")
        check_equal(status["health"], "warn", f"the health with {codes(status)}")
        check_equal(survives(status)[0], 0, "further nodes that every object survives")
        check_cluster(cluster, ledger, "without n1", names=["n2", "n3", "n4"])
        failed = cluster.admin("scrub", "start", f"--wait={PATIENCE}", code=None, via="n2", timeout=PATIENCE + 30)
        check(failed.returncode != 0 and "could not be read" in failed.stderr, f"the scrub does not fail: {failed.stderr}")
        findings = cluster.admin_json("scrub", "status")["job"]["findings"]
        check_equal([name.split("/")[0] for name in findings["unreadDrives"]], ["n1"] * 3, "the nodes of the unread drives")
        check_equal(findings["lostObjects"], 0, "lost objects")


if __name__ == "__main__":
    run_test(body)
