"""Six nodes are installed zone by zone, as docs/operate/zones.md says. They serve the AWS CLI and a sync client while each zone is
off in turn, keep handed-off shards within their zone, and take a whole zone for maintenance and for a drain."""

import collections
import os
import subprocess

from balancer import Balancer
from health import codes, summary, wait_settled
from operator_cli import admin, admin_json, joiner, problems, wait_code, wait_status
from outcome import check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server, clean_environment, free_port
from sync_client import Computer, check_same_tree

ZONES = ("zone-a", "zone-b", "zone-c")
SIZES = (300, 20_000, 300_000)
REFUSED = 5


class Site:
    def __init__(self, directory):
        self.directory, self.objects = directory, {}
        listen = ["--cluster-listen", f"127.0.0.1:{free_port()}"]
        self.nodes = {"n1": Server(directory / "n1", drives=2, arguments=[*listen, *self.options(ZONES[0])]).start()}
        self.zone_of = {"n1": ZONES[0]}
        self.asked = self.nodes["n1"]
        check(self.asked.s3().create_bucket("data").ok, "cannot create a bucket")

    @staticmethod
    def options(zone):
        return ["--domain-path", zone, "--threads", "1", "--out-after", "8s"]

    def join(self, zone):
        name = f"n{len(self.nodes) + 1}"
        self.nodes[name] = joiner(self.nodes["n1"], self.directory / name, 2, *self.options(zone)).start()
        self.zone_of[name] = zone

    def nodes_in(self, zone):
        return [node for name, node in self.nodes.items() if self.zone_of[name] == zone]

    def write(self, prefix, count=4):
        client = self.asked.s3()
        for number in range(count):
            for size in SIZES:
                key = f"{prefix}/{size}-{number}"
                self.objects[key] = os.urandom(size)
                check(client.put("data", key, self.objects[key]).ok, f"cannot write {key}")

    def check_objects(self, when):
        client = self.asked.s3()
        check_equal([key for key, data in self.objects.items() if client.get("data", key).body != data], [], f"unreadable {when}")

    def most_in_a_zone(self, prefix):
        def located():
            blocks = [block for key in self.objects if key.startswith(prefix)
                      for block in admin_json(self.asked, "object", "locate", f"data/{key}")["items"] if block["shards"]]
            return all(shard["state"] in ("ok", "misplaced") for block in blocks for shard in block["shards"]) and blocks

        blocks = wait_until(located, 30, f"all shards of {prefix} are found", step=0.5)
        zones = (collections.Counter(self.zone_of[shard["drive"].split("/")[0]] for shard in block["shards"]) for block in blocks)
        return max(max(counts.values()) for counts in zones)

    def voter_zones(self):
        return [sorted(self.zone_of[member["node"]] for member in group["members"] if member["role"] == "voter")
                for group in admin_json(self.asked, "raft", "status")["items"]]


def install(site):
    for zone in (ZONES[0], ZONES[1], ZONES[1]):
        site.join(zone)
    wait_status(site.asked, lambda status: status["metadataMembersUp"] == 3, "there are three voters")
    site.write("early")
    admin(site.asked, "range", "split", "--bucket", "data", "--key", "m", "--yes", "--wait=60")
    for _ in range(2):
        site.join(ZONES[2])
    status = wait_settled(site.asked, lambda status: status["drives"] == 12 and status["storageClass"] == "4+2")
    check(summary(status).startswith("every object survives 1 zone, "), f"the safety line is: {summary(status)}")
    check_equal(site.voter_zones(), [list(ZONES)] * 2, "the zones of each group's voters")
    shown = admin(site.asked, "cluster", "survive").stdout
    check(shown.startswith("level\tzone\nautomatic\ttrue\nmet\ttrue\n"), f"the rule is shown as: {shown}")


def hand_off(site):
    site.nodes["n6"].kill()
    wait_code(site.asked, "NODE_DOWN")
    site.write("handed")
    check_equal(site.most_in_a_zone("handed"), 2, "shards in one zone while a node is down")
    site.nodes["n6"].start()
    wait_settled(site.asked)


def undo_drain(site):
    def members():
        return {member["node"]: member["role"] for member in admin_json(site.asked, "raft", "status")["items"][0]["members"]}

    voter = next(node for node, role in members().items() if role == "voter" and site.zone_of[node] == ZONES[2])
    admin(site.asked, "node", "drain", voter, "--yes", "--wait=60")
    wait_until(lambda: voter not in members(), 30, "the drained node leaves group 0", step=0.3)
    admin(site.asked, "node", "undrain", voter, "--yes", "--wait=60")
    wait_until(lambda: members().get(voter) == "standby", 30, "its replica gets entries again", step=0.3)
    admin(site.asked, "scrub", "start", "--wait=60")
    wait_settled(site.asked)


def serve_without(site, zone, aws, laptop, desktop):
    say(f"{zone} is off")
    site.asked = site.nodes_in(next(other for other in ZONES if other != zone))[0]
    for node in site.nodes_in(zone):
        node.kill()
    wait_status(site.asked, lambda status: status["nodesUp"] == 4 and status["groupsLed"] == 2, "the outage is noticed")
    site.check_objects(f"without {zone}")
    site.write(f"off/{zone}", count=1)
    large = site.directory / "large"
    large.write_bytes(os.urandom(9_000_000))
    aws("cp", large, f"s3://data/large/{zone}")
    check(aws("cp", f"s3://data/large/{zone}", "-") == large.read_bytes(), "the AWS CLI reads other bytes than it wrote")
    laptop.write({f"{zone}.bin": os.urandom(400_000)})
    laptop.sync()
    desktop.sync()
    check_same_tree(desktop.tree(), laptop.tree(), f"the computers without {zone}")
    if zone == ZONES[-1]:
        wait_until(lambda: any("cannot be marked out" in node.log_path.read_text() for node in site.nodes.values()), 60,
                   "the leader decides to wait for the zone", step=0.5)
    status = site.asked.cluster_status()
    check(status["nodes"] == 6 and not codes(status) & {"NODE_OUT", "OBJECTS_LOST", "DATA_UNAVAILABLE"}, f"health: {status}")
    check(not status["redundancy"]["rule"]["met"], "the rule counts as met although a zone is off")
    for node in site.nodes_in(zone):
        node.start(wait=False)
    wait_settled(site.asked, lambda status: status["nodesUp"] == 6)
    check_equal(site.most_in_a_zone(f"off/{zone}"), 2, "shards in one zone after the repair")


def outages(site):
    balancer = Balancer(node.endpoint for node in site.nodes.values())
    keys = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key, "AWS_EC2_METADATA_DISABLED": "true"}

    def aws(*arguments):
        done = subprocess.run(["/usr/bin/aws", "--endpoint-url", balancer.endpoint, "--region", "us-east-1", "s3", *arguments],
                              env=clean_environment(site.directory) | keys, capture_output=True, timeout=120, check=False)
        check(done.returncode == 0, f"aws s3 {arguments} failed: {done.stderr}")
        return done.stdout

    laptop, desktop = Computer(site.directory / "laptop"), Computer(site.directory / "desktop")
    laptop.add(f"{balancer.endpoint}/files", ROOT, "--create")
    desktop.add(f"{balancer.endpoint}/files", ROOT)
    for zone in ZONES:
        serve_without(site, zone, aws, laptop, desktop)


def choose_codes(site):
    plan = admin_json(site.asked, "class", "set", "STANDARD", "8+3", "--dry-run")
    check(plan["lowersProtection"] and "zone" in plan["before"]["survives"] and "zone" not in plan["after"]["survives"], str(plan))
    check(plan["after"]["usableBytes"] > plan["before"]["usableBytes"] > 0, f"the usable space: {plan}")
    check("lowers protection" in admin(site.asked, "class", "set", "STANDARD", "8+3", code=1).stdout, "no consent is asked for")
    admin(site.asked, "class", "set", "STANDARD", "8+3", "--yes", "--wait=60")
    site.write("wide", count=1)
    status = wait_code(site.asked, "PROTECTION_BELOW_RULE")
    check("STANDARD as 8+3" in problems(status)["PROTECTION_BELOW_RULE"], f"the class is not named: {status['problems']}")
    check("STANDARD (8+3) does not survive" in admin(site.asked, "class", "ls").stderr, "class ls does not name the class")
    advice = next(problem["action"] for problem in status["problems"] if problem["code"] == "PROTECTION_BELOW_RULE")
    admin(site.asked, *advice.partition("gabion admin ")[2].split(), "--yes")
    status = wait_settled(site.asked, lambda status: status["redundancy"]["rule"]["met"])
    check_equal((status["storageClass"], site.most_in_a_zone("wide")), ("4+2", 2), "the code, and the shards in one zone")
    check(admin_json(site.asked, "cluster", "survive", "node", "--dry-run")["lowersProtection"], "a lower rule lowers nothing")
    admin(site.asked, "cluster", "survive", "rack", "--yes", code=2)
    admin(site.asked, "cluster", "survive", "zone", "--yes")


def whole_zones(site):
    wait_until(lambda: admin(site.asked, "node", "ok-to-stop", ZONES[1], code=None).returncode == 0, 60, "a zone may stop", step=0.5)
    admin(site.asked, "node", "maintenance", ZONES[1], "--for", "2h")
    admin(site.asked, "node", "maintenance", ZONES[2], "--for", "2h", code=REFUSED)
    admin(site.asked, "node", "maintenance", ZONES[1], "--for", "0")
    plan = admin_json(site.asked, "node", "drain", ZONES[2], "--dry-run")
    check(plan["lowersProtection"] and plan["placesMoved"] <= 1.1 * plan["placesMinimum"], f"the plan of the drain: {plan}")
    admin(site.asked, "node", "drain", ZONES[2], "--yes", "--wait=120")
    moves = [job for job in admin_json(site.asked, "job", "ls")["items"] if job["type"] == "rebalance" and "drain " in job["reason"]]
    check_equal(len(moves), 2, "the jobs that moved data off drained nodes: that of undo_drain, and one for the zone")
    admin(site.asked, "node", "remove", ZONES[2], "--yes")
    for node in site.nodes_in(ZONES[2]):
        node.kill()
    site.check_objects("after the drain")
    status = wait_code(site.asked, "PROTECTION_BELOW_RULE")
    check("quorum" in problems(status)["PROTECTION_BELOW_RULE"], f"the metadata is not named: {status['problems']}")
    admin(site.asked, "cluster", "survive", "auto", "--yes")
    wait_settled(site.asked, lambda status: status["redundancy"]["rule"]["level"] == "node")


def body(directory):
    site = Site(directory)
    for step in (install, hand_off, undo_drain, outages, choose_codes, whole_zones):
        say(step.__name__)
        step(site)


if __name__ == "__main__":
    need("aws")
    run_test(body)
