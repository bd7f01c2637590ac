"""Request bodies that are parsed count against the memory budget: many large XML documents and forms at once stay within it, stalled
ones leave memory for uploads, and all of it is returned."""

import base64
import contextlib
import hashlib
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

from load import KIB, MIB, put_all
from outcome import check, check_equal, run_test, say, wait_until
from s3 import Unknown
from scenario import BUCKET, filled

BUDGET = 64 * MIB
CLIENTS = 120
FORM = "application/x-www-form-urlencoded"


def budget_used(server):
    return server.metrics()["gabion_data_memory_used_bytes"]


def send_at_once(server):
    """Each client sends all but the last byte before any body is complete, so that an unbounded server holds them all."""
    document = b"<Delete>" + b"<a/>" * 100_000 + b" " * 1_600_000 + b"</Delete>"
    headers = {"content-md5": base64.b64encode(hashlib.md5(document).digest()).decode(), "content-length": str(len(document))}
    target, headers = server.s3().head_of("POST", f"/{BUCKET}", [("delete", "")], headers, "UNSIGNED-PAYLOAD")
    barrier = threading.Barrier(CLIENTS)

    def pieces():
        yield document[:-1]
        with contextlib.suppress(threading.BrokenBarrierError):
            barrier.wait(2)
        yield document[-1:]

    def send(_):
        try:
            return server.s3(timeout=120).send("POST", target, headers, pieces()).error_code()
        except Unknown:  # the server refused the request and closed before the body was sent
            return "SlowDown"

    before = server.memory()[0]
    with ThreadPoolExecutor(CLIENTS) as pool:
        answers = set(pool.map(send, range(CLIENTS)))
    growth = server.memory()[1] - before
    say(f"{CLIENTS} documents of {len(document) // KIB} KiB: {answers}, resident memory grew by {growth // MIB} MiB")
    check(answers - {"SlowDown"} == {"MalformedXML"}, f"answers: {answers}")
    check(growth < 2 * BUDGET, f"resident memory grew by {growth // MIB} MiB with a budget of {BUDGET // MIB} MiB")


def send_too_much(server):
    """No retry can help a body whose tree exceeds the limit, so the client must not be told to slow down."""
    document = b"<Delete>" + b"<a/>" * 500_000 + b"</Delete>"
    headers = {"content-md5": base64.b64encode(hashlib.md5(document).digest()).decode()}
    answer = server.s3().request("POST", f"/{BUCKET}", [("delete", "")], headers, document)
    check_equal((answer.status, answer.error_code()), (400, "MaxMessageLengthExceeded"), "a body that can never fit")
    check(b"memory.budget" in answer.body, f"the message does not name the limit: {answer}")


def stall_forms(server, ledger):
    """Unauthenticated IAM forms on both ports that announce far more than the budget and never finish."""
    head = f"POST / HTTP/1.1\r\nHost: x\r\nContent-Type: {FORM}\r\nContent-Length: {500 * KIB}\r\n\r\n"
    for port in (server.port, server.admin_port):
        wait_until(lambda: budget_used(server) == 0, 60, "all memory is returned")
        stalled = [socket.create_connection(("127.0.0.1", port), 30) for _ in range(200)]
        for connection in stalled:
            connection.sendall(head.encode() + b"a" * 8 * KIB)
        wait_until(lambda: budget_used(server) > BUDGET // 8, 30, "the forms count against the budget")
        check(budget_used(server) <= BUDGET // 4, "unfinished bodies hold more than a quarter of the budget")
        put_all(ledger, server.s3(), BUCKET, (2 * MIB,), prefix=f"beside-{port}")
        keys = [f"key-{number}" for number in range(1000)]
        check_equal(server.s3().delete_many(BUCKET, keys).status, 200, "a tenant's DeleteObjects beside the stalled forms")
        for connection in stalled:
            connection.close()
    say("stalled forms leave memory for others")


def expand_form(server):
    fields = [('name="key"', "${filename}" * 900), (f'name="file"; filename="{"n" * 4000}"', "content")]
    parts = "".join(f"--b\r\nContent-Disposition: form-data; {name}\r\n\r\n{value}\r\n" for name, value in fields)
    form = f"{parts}--b--\r\n".encode()
    headers = {"host": "x", "content-type": "multipart/form-data; boundary=b", "content-length": str(len(form))}
    answer = server.s3().send("POST", f"/{BUCKET}", headers, form)
    check(answer.status == 400 and b"${filename}" in answer.body, f"a form that expands to megabytes: {answer}")


def body(directory):
    arguments = ["--memory", str(BUDGET), "--memory-wait", "3s", "--threads", "2"]
    server, ledger = filled(directory / "server", drives=1, count=1, sizes=(300,), arguments=arguments)
    send_at_once(server)
    send_too_much(server)
    stall_forms(server, ledger)
    expand_form(server)
    server.stop()


if __name__ == "__main__":
    run_test(body)
