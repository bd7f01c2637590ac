"""A broker stays down for longer than the journal keeps events. Health names the loss until its remedy is followed."""

from brokers import subscribe
from operator_cli import admin, problems, wait_code, wait_code_gone, wait_status
from outcome import check, check_equal, run_test
from server import ROOT, Server, free_port
from shifted import DAY, SharedShift, ShiftedClient


def body(directory):
    clock = SharedShift(directory / "shift")
    arguments = [f"--events-target=away=nats://127.0.0.1:{free_port()}/events"]
    with Server(directory / "server", drives=1, arguments=arguments, environment=clock.environment) as server:
        server.admin_environment = clock.environment
        subscribe(server.s3(), "photos", "arn:gabion:sqs::away:nats")
        server.s3().put("photos", "key", b"1")
        wait_code(server, "EVENTS_FAILING")
        clock.set(8 * DAY)
        wait_code(server, "CLOCK_JUMPED")
        admin(server, "clock", "accept", "--yes")
        server.restart()
        status = wait_status(server, lambda status: "EVENTS_LOST" in problems(status), "health reports the loss", seconds=300)
        check("default:photos" in problems(status)["EVENTS_LOST"], "the bucket is not named")
        wait_code_gone(server, "EVENTS_FAILING")
        server.restart()
        s3 = ShiftedClient("127.0.0.1", server.port, ROOT, clock.seconds)
        check_equal(s3.put("photos", "later", b"2").status, 200, "a later upload")
        check("EVENTS_LOST" in problems(wait_code(server, "EVENTS_FAILING")), "a restart has ended the alarm")
        admin(server, "health", "acknowledge", "EVENTS_LOST")
        wait_code_gone(server, "EVENTS_LOST")


run_test(body)
