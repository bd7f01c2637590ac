"""A cluster with every kind of node, and cases that must use each command or health code that they name on all of them."""

import shutil
import sys

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all
from operator_cli import admin, admin_json, joiner, problems, wait_status
from outcome import Failed, check, check_equal, say, wait_until
from server import Server, free_port
from sickness import Sickness

BUCKET = "data"
SIZES = (300, 30 * KIB, 300 * KIB)
# Of group 0. The second has the metadata role, and the third has not.
KINDS = VOTER, NON_MEMBER, NO_ROLE = "voter", "non-member", "no role"


class MixedCluster:
    """Nodes have two drives, a `name`, and a `sickness` of their own. `nodes` has one of each kind. `first` and `third`
    are the other voters."""

    def __init__(self, directory):
        self.directory, self.arguments = directory, ["--threads", "1"]
        self.ledger = Ledger(directory / "ledger", 1)
        self.first, self.third, self.nodes, self.joined, self.used = None, None, {}, 0, set()

    def new_node(self, kind, *arguments):
        """It is not started. The first one founds the cluster."""
        self.joined += 1
        name = f"n{self.joined}"
        arguments = [*self.arguments, *arguments, *(["--roles", "gateway,chunkserver"] if kind == NO_ROLE else [])]
        if self.first:
            node = self.nodes[kind] = joiner(self.first, self.directory / name, 2, *arguments)
        else:
            node = self.first = Server(self.directory / name, 2, ["--cluster-listen", f"127.0.0.1:{free_port()}", *arguments])
        node.name, node.sickness = name, Sickness(node.directory / "sickness")
        node.environment |= node.sickness.environment
        return node

    def start(self, *arguments):
        self.arguments += arguments
        self.new_node(VOTER).start()
        admin(self.first, "range", "auto", "off")
        self.third = self.new_node(VOTER).start()
        self.new_node(VOTER).start()
        wait_status(self.first, lambda status: status["metadataMembersUp"] == 3, "there are three voters")
        for kind in (NON_MEMBER, NO_ROLE):
            self.new_node(kind).start()
        self.settle(lambda status: status["drivesUp"] == 10 and status["storageClass"] == "4+2")
        check_equal(self.members(), {"n1": "voter", "n2": "voter", "n3": "voter"}, "the members of group 0")
        check(self.first.s3().create_bucket(BUCKET).ok, "the bucket cannot be created")
        self.write("seed")
        return self.nodes

    def members(self, group=0):
        shown = next(item for item in admin_json(self.first, "raft", "status")["items"] if item["group"] == group)
        return {member["node"]: member["role"] for member in shown["members"]}

    def write(self, prefix, count=3):
        put_all(self.ledger, self.first.s3(), BUCKET, SIZES, prefix=prefix, count=count)

    def settle(self, also=lambda status: True):
        return wait_settled(self.first, also, seconds=150)

    def lose_drive(self, node):
        """Returns the arguments of `drive replace`, once the leader has noticed the loss and reaches the node again."""
        node.stop()
        shutil.rmtree(node.drives[1])
        node.drives[1].mkdir()
        node.start()
        self.wait_problem("DRIVE_DOWN", f"{node.name}/drive2 ")
        arguments = [f"{node.name}/drive2", "--with", str(node.drives[1])]
        plan = ("drive", "replace", *arguments, "--dry-run")
        wait_until(lambda: admin(self.first, *plan, code=None).returncode == 0, 60, "the replacement has a plan", 0.3)
        return [*arguments, "--yes"]

    def wait(self, kind, command, *arguments, code=0):
        """Runs a command with --wait, with the node of that kind as the endpoint."""
        self.used.add((command, kind))
        say(f"{kind}: {command} {' '.join(map(str, arguments))}")
        return admin(self.nodes[kind], *command.split(), *map(str, arguments), "--wait=150", code=code)

    def wait_problem(self, code, *texts, kinds=KINDS):
        """Waits until the node of each kind reports the problem with all these texts."""
        shown = [{}]

        def is_reported(status):
            shown[0] = problems(status)
            return code in shown[0] and all(text in shown[0][code] for text in texts)

        say(f"{code} {' '.join(texts)}")
        for kind in kinds:
            try:
                wait_status(self.nodes[kind], is_reported, f"{self.nodes[kind].name} reports {code} with {texts}")
            except Failed as failure:
                raise Failed(f"{failure}; it reports {shown[0]}") from None
            self.used.add((code, kind))


def covers(*names):
    """Names the commands and health codes of a case, for tests/lint/node_kinds.py."""

    def mark(case):
        case.names = names
        return case

    return mark


def run_case(directory, *cases):
    """Runs the case that the script's argument names. In the end no problem is left, and every object is there."""
    case = {case.__name__: case for case in cases}[sys.argv[1]]
    cluster = MixedCluster(directory)
    case(cluster)
    cluster.settle()
    check_sweep(cluster.ledger, cluster.first.s3(), "in the end")
    check_equal({(name, kind) for name in case.names for kind in KINDS} - cluster.used, set(), "named, but not used")
