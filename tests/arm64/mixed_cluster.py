"""One arm64 node and two native ones form a cluster. With any one killed, the other two read everything and accept writes."""

from emulated import ARM64, check_objects, write_objects
from health import survives, wait_settled
from operator_cli import founder, joiner
from outcome import run_test, say, wait_until


def wait_healthy(node):
    wait_settled(node, lambda status: survives(status)[0] == 1)


def body(directory):
    first = founder(directory / "first", 2)
    write_objects(first, "alone")
    board = joiner(first, directory / "board", 2)
    board.command = ARM64
    nodes, written = [first, board.start(), joiner(first, directory / "third", 2).start()], ["alone"]
    for killed in nodes:
        wait_healthy(board)
        say(f"without {killed.directory.name}")
        killed.kill()
        others = [node for node in nodes if node is not killed]
        for node in others:
            wait_until(lambda: node.s3().delete("alone", "absent").ok, 120, "a leader is elected", step=0.5)
            written.append(f"{node.directory.name}-without-{killed.directory.name}")
            write_objects(node, written[-1])
        for node in others:
            check_objects(node, *written)
        killed.start()
    wait_healthy(board)
    for node in nodes:
        node.stop()


run_test(body)
