"""Nodes that are only off lose nothing, and do not keep a rebuild from the blocks that it can read."""

import os

from disk_dav import Dav
from health import codes, wait_settled
from operator_cli import admin, admin_json, joiner, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, free_port
from swift_api import Account
from sync_client import Computer
from trio import start_together

OUT_AFTER = ("--out-after", "6")


def start_six(directory):
    """Six nodes store 2+2. The last three hold no metadata."""
    arguments = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--standard", "2+2", *OUT_AFTER]
    nodes = [Server(directory / "n1", drives=4, arguments=arguments).start()]
    for number in range(2, 7):
        roles = ("--roles", "chunkserver") if number > 3 else ()
        nodes.append(joiner(nodes[0], directory / f"n{number}", 1, *OUT_AFTER, *roles).start())
    wait_settled(nodes[0])
    return nodes


def good_shards(server, name):
    return sum(line.endswith("\tok") for line in admin(server, "object", "locate", f"team/{name}").stdout.splitlines())


def wait_for_job(server, cause):
    """The name of the job that waits for it."""
    def waiting(status):
        return [job["name"] for job in status["jobs"] if job.get("waitingFor") == cause]
    return waiting(wait_status(server, waiting, f"a job waits for {cause}", 60))[0]


def marked_out_nodes_lose_nothing(directory, nodes, files):
    first = nodes[0]
    for node in nodes[3:]:
        node.kill()
    wait_until(lambda: [node["state"] for node in admin_json(first, "node", "ls")["items"]].count("out") == 3, 60,
               "three nodes are marked out", step=0.3)
    answers = {name: first.s3().get("team", name) for name in files}
    check_equal({answer.status for answer in answers.values()}, {200, 503}, "the statuses of the reads")
    name = next(name for name, answer in answers.items() if not answer.ok)
    for answer in (answers[name], Dav(first.s3(), "team").request("GET", name), Account.of(first).request("GET", f"team/{name}")):
        check(answer.status == 503 and b"are unavailable" in answer.body, f"a read of {name}: {answer}")
    laptop = Computer(directory / "laptop")
    laptop.add(f"{first.endpoint}/team", ROOT)
    laptop.start()
    wait_for_job(first, "n4, n5, n6 (marked out)")
    admin(first, "scrub", "start", "--deep", "--wait", code=None)
    check_equal({item["state"] for item in admin_json(first, "repair", "lost")["items"]}, {"unavailable"}, "what a scrub lists")
    found = codes(first.cluster_status())
    check("DATA_UNAVAILABLE" in found and "OBJECTS_LOST" not in found, f"health reports {found}")
    check(not any("beyond repair" in line for node in nodes for line in node.log_lines()), "a log calls a block beyond repair")

    start_together(*nodes[3:])
    wait_until(lambda: laptop.tree() == files, 120, "the sync client has every file", step=0.3)
    laptop.stop()
    wait_status(first, lambda status: "NODE_OUT" not in codes(status) and not status["jobs"], "the nodes are taken back")
    admin(first, "scrub", "start", "--deep", "--wait")
    wait_settled(first)


def rebuild_goes_on_during_maintenance(nodes, files):
    first = nodes[0]
    admin(first, "node", "maintenance", "n6", "--for", "2d")
    admin(first, "repair", "pause")
    nodes[5].stop()
    nodes[4].kill()
    wait_status(first, lambda status: "NODE_OUT" in codes(status), "n5 is marked out")
    bare = [name for name in files if good_shards(first, name) == 2]
    check(bare, "no block had a shard on both nodes")
    admin(first, "repair", "resume")
    wait_until(lambda: all(good_shards(first, name) > 2 for name in bare), 30, "every block has a spare shard again", step=0.5)
    job = wait_for_job(first, "n6 (down)")
    for command in (("job", "show", job), ("job", "ls")):
        check("waits for n6 (down)" in admin(first, *command).stdout, f"{command} does not say what the job waits for")
    nodes[5].start()
    admin(first, "job", "watch", job)
    check(all(good_shards(first, name) == 4 for name in files), "shards are missing after the job")


def main(directory):
    nodes = start_six(directory)
    admin(nodes[0], "disk", "create", "team")
    files = {f"f{i}": os.urandom(150_000) for i in range(80)}
    check(all(nodes[0].s3().put("team", name, content).ok for name, content in files.items()), "cannot store the files")
    say("three nodes are off for long")
    marked_out_nodes_lose_nothing(directory, nodes, files)
    say("one node is lost while another is in maintenance")
    rebuild_goes_on_during_maintenance(nodes, files)


run_test(main)
