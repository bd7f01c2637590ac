"""A node that was removed or fenced off ends with its exit code when one side runs the last release, which says and understands
the cause only in words."""

from operator_cli import admin, admin_json, joiner, recover, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from released import LAST, released_program
from server import Server, binary, free_port


def cluster_of_release(directory, count):
    release = [released_program(LAST, "gabion")]
    nodes = [Server(directory / "n1", drives=1, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"], command=release).start()]
    for number in range(2, count + 1):
        nodes.append(joiner(nodes[0], directory / f"n{number}", 1))
        nodes[-1].command = release
        nodes[-1].start()

    def has_spread():
        group = admin_json(nodes[0], "raft", "status")["items"][0]
        return sum(member["matched"] >= group["committed"] for member in group["members"]) >= min(count, 3)

    wait_until(has_spread, 60, "the metadata has spread")
    return nodes


def removed(directory, staying, leaving):
    first, second, third, fourth = cluster_of_release(directory, 4)
    for node in (first, second, third):
        node.command = [staying]
        node.restart()
    fourth.stop()
    wait_status(first, lambda status: "NODE_DOWN" in str(status["problems"]), "the fourth node is down")
    admin(first, "node", "give-up", "n4", "--yes", "--wait")
    admin(first, "node", "remove", "n4", "--yes")
    fourth.command = [leaving]
    check_equal(fourth.start(wait=False).wait_exit(60), 77, "the exit code of the removed node")
    for node in (first, second, third):
        node.stop()


def fenced(directory, staying, leaving):
    first, second = cluster_of_release(directory, 2)
    second.stop()
    first.stop()
    check_equal(recover(second, "n1").returncode, 0, "the recovery")  # by the release, as this program would finish the upgrade
    second.command, first.command = [staying], [leaving]
    second.start()
    check_equal(first.start(wait=False).wait_exit(60), 78, "the exit code of the fenced node")
    check("stopping: this node was fenced off" in first.log_tail(), "it has not heard of the fence")
    second.stop()


def body(directory):
    old, new = released_program(LAST, "gabion"), binary()
    for name, staying, leaving in (("old-refuses", old, new), ("new-refuses", new, old)):
        say(name)
        removed(directory / name / "removed", staying, leaving)
        fenced(directory / name / "fenced", staying, leaving)


run_test(body)
