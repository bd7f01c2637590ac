"""Two of three metadata members are lost, and the third is behind them. `gabion recover-metadata` continues from it, and the lost
members stop when they return."""

import subprocess
from pathlib import Path

from cluster import Cluster, check_cluster, filled
from load import KIB, MIB
from outcome import check, run_test, wait_until
from ranges import split
from server import binary

BUCKET = "data"
SIZES = (300, 20 * KIB, MIB)
REMAINING = ["n3", "n4", "n5", "n6"]


def recover(cluster, name, *arguments, code=0):
    command = [binary(), "recover-metadata", "--config", cluster.nodes[name]["config"], *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    check(done.returncode == code, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def check_guards(cluster):
    check("--lost n1,n2" in recover(cluster, "n3", "--yes", code=1), "the other members are not named")
    check("--lost n1,n2" in recover(cluster, "n3", "--lost", "n1", "--yes", code=1), "one of two members is accepted")
    check("no node 'n9'" in recover(cluster, "n3", "--lost", "n1,n9", "--yes", code=1), "an unknown node is accepted")
    check("n2 is running" in recover(cluster, "n3", "--lost", "n1,n2", "--yes", code=1), "a running member is given up")
    recover(cluster, "n2", "--lost", "n1,n3", "--yes", code=1)  # its drives are in use


def version_numbers(cluster, bucket):
    """A bucket and a version as the first ones after the survivor fell behind."""
    client = cluster.s3(only=REMAINING[1:])
    check(client.create_bucket(bucket).ok, f"{bucket} cannot be created")
    enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    check(client.request("PUT", f"/{bucket}", [("versioning", "")], body=enable).ok, "versioning cannot be enabled")
    answers = [client.put(bucket, "k", b"x" * 100) for _ in range(20)]
    check(all(answer.ok for answer in answers), f"{bucket} cannot be written")
    return {answer.headers["x-amz-version-id"] for answer in answers}


def check_fenced(cluster):
    cluster.start("n1", "n2", wait=False)
    for name in ("n1", "n2"):
        log = Path(cluster.nodes[name]["log"])
        wait_until(lambda log=log: "stopping: this node was fenced off" in log.read_text(), 60, f"{name} stops")
    cluster.kill("n3")
    again = subprocess.run([binary(), "serve", "--config", cluster.nodes["n1"]["config"]], capture_output=True, text=True,
                           timeout=60, check=False)
    check(again.returncode == 78 and "fenced off" in again.stderr, f"a fenced node starts: {again.stderr}")
    check("fenced off" in recover(cluster, "n1", "--lost", "n2,n3", "--yes", code=1), "a fenced node is recovered")
    cluster.start("n3")


def body(directory):
    with Cluster(directory / "cluster", nodes=6, drives_per_node=2) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, count=4)
        split(cluster, BUCKET, "seed/2")
        cluster.kill("n3", signal="TERM")
        cluster.leader()
        lost_versions = version_numbers(cluster, "late")
        cluster.kill("n1")
        check_guards(cluster)
        cluster.kill("n2")

        report = recover(cluster, "n3", "--lost", " N1, n2")
        check(report.count("may be lost") == 2 and "Nothing was changed" in report, f"the report: {report}")
        check("is recovered" in recover(cluster, "n3", "--lost", "n1,n2", "--yes"), "the recovery does not say so")
        check("already been recovered" in recover(cluster, "n3", "--lost", "n1,n2", "--yes", code=1), "it is done twice")
        cluster.kill(*REMAINING[1:])
        cluster.start(*REMAINING, wait=False)
        cluster.wait_up(*REMAINING)
        check_cluster(cluster, ledger, "after the recovery", names=REMAINING)
        check(cluster.s3("n4").get("late", "k").status == 404, "the survivor has what it never received")
        check(not lost_versions & version_numbers(cluster, "late"), "the id of a lost version was given again")

        check_fenced(cluster)
        cluster.wait_up(*REMAINING)
        for name in ("n1", "n2"):
            cluster.admin("node", "give-up", name, "--yes", via="n3")
        cluster.wait_jobs()
        for name in ("n1", "n2"):
            cluster.admin("node", "remove", name, "--yes", via="n3")
        check_cluster(cluster, ledger, "after the rebuild", names=REMAINING)


if __name__ == "__main__":
    run_test(body)
