"""An access log waits a day for a target that rejects it. A jump of the clock drops nothing, and health names what is dropped."""

import json

from operator_cli import admin, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, wait_until
from replication import must, put_document
from server import Server
from shifted import DAY, SharedShift

LOGGING = ("<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix/></LoggingEnabled>"
           "</BucketLoggingStatus>")


def set_delivery(s3, effect):
    statement = {"Effect": effect, "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject",
                 "Resource": "arn:aws:s3:::logs/*"}
    must(put_document(s3, "/logs", "policy", json.dumps({"Statement": statement})))


def body(directory):
    clock = SharedShift(directory / "shift")
    arguments = ["--access-logs-interval", "1", "--log-level", "debug"]
    with Server(directory / "server", drives=1, arguments=arguments, environment=clock.environment) as server:
        def attempts():
            return sum("delivery is postponed" in line or "dropped an access log" in line for line in server.log_lines())

        server.admin_environment, s3 = clock.environment, server.s3()
        for bucket in ("photos", "logs"):
            s3.create_bucket(bucket)
        set_delivery(s3, "Allow")
        must(put_document(s3, "/photos", "logging", LOGGING))
        set_delivery(s3, "Deny")
        s3.put("photos", "key", b"1")
        clock.set(3 * DAY)
        wait_code(server, "CLOCK_JUMPED")
        wait_until(attempts, 60, "the target has rejected the log", step=0.2)
        check_equal(server.metric_sum("gabion_access_logs_dropped_total"), 0, "the pages dropped before the time is accepted")
        admin(server, "clock", "accept", "--yes")
        wait_code(server, "EVENTS_LOST")
        server.restart()
        check("photos" in problems(wait_code(server, "EVENTS_LOST"))["EVENTS_LOST"], "the bucket is not named")
        admin(server, "health", "acknowledge", "EVENTS_LOST")
        wait_code_gone(server, "EVENTS_LOST")


run_test(body)
