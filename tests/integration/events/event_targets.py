"""Broker targets without a broker: bad settings stop the start with their cause, and a broker that is down shows in health."""

import os

from import_rig import boto, error_of
from operator_cli import problems, wait_code_gone, wait_status
from outcome import check, check_equal, run_test
from server import ROOT, Server, free_port

LIBRARIES = {"kafka": ["librdkafka.so.1"], "nats": ["libnats.so.3.10", "libnats.so.3.4", "libnats.so"], "amqp": ["librabbitmq.so.4"]}


def refused_start(directory, url, cause, **environment):
    server = Server(directory, drives=1, arguments=[f"--events-target=t={url}"], environment=environment)
    server.log_path.write_text("")
    check(server.start(wait=False).wait_exit() > 0 and cause in server.log_tail(), f"{url}: not {cause!r}: {server.log_tail()}")
    check("hunter2" not in server.log_tail(), "a password is in the log")


def body(directory):
    host, password = f"127.0.0.1:{free_port()}", directory / "password"
    password.write_text("hunter2")
    urls = {"kafka": f"kafka://{host}/t", "nats": f"nats://{host}/a.b",
            "amqp": f"amqp://u@{host},{host}?exchange=e&password_file={password}"}
    for url, cause in {
        f"mqtt://{host}/t": "must begin with kafka://",
        f"amqp://u:hunter2@{host}": "put the password in a file",
        f"kafka://{host}": "must be a topic",
        f"kafka://{host}0/t": "host 1 is not HOST or HOST:PORT",
        f"kafka://{host}/t?exchange=e": "unknown parameter 'exchange'",
        f"kafka://u@{host}/t?password_file=f&sasl=GSSAPI": "sasl must be",
        f"kafka://{host}/t?cert_file=c&key_file=k": "cert_file needs kafka+tls",
        f"nats://{host}/a.*": "wildcards",
        f"nats://{host}/a%0D%0Ab": "control character",
        f"amqp://u@{host}/e?password_file=f": "needs exchange or routing_key",
        f"nats://{host}/a?token_file={directory}/absent": f"{directory}/absent",
    }.items():
        refused_start(directory, url, cause)
    if "GABION_PROGRAMS" not in os.environ:  # the archive has these libraries, and takes no others
        for kind, files in LIBRARIES.items():
            for file in files:
                (directory / file).touch()
            refused_start(directory, urls[kind], f"cannot be loaded (install {files[0].split('.')[0]}", LD_LIBRARY_PATH=str(directory))

    listed = ",".join(f"{kind}={url}" for kind, url in urls.items())
    with Server(directory, drives=1, environment={"GABION_EVENTS_TARGETS": listed}) as server:
        s3 = boto(server.endpoint, ROOT)

        def notify(bucket, *targets):
            wanted = [{"QueueArn": f"arn:gabion:sqs::{target}", "Events": ["s3:ObjectCreated:*"]} for target in targets]
            return error_of(s3.put_bucket_notification_configuration, Bucket=bucket,
                            NotificationConfiguration={"QueueConfigurations": wanted})

        for kind in urls:
            s3.create_bucket(Bucket=kind)
            check_equal(notify(kind, f"{kind}:webhook"), "InvalidArgument", "an ARN of the wrong kind")
            check_equal(notify(kind, f"{kind}:{kind}"), None, "the target's ARN")
            stored = s3.get_bucket_notification_configuration(Bucket=kind)["QueueConfigurations"]
            check_equal(stored[0]["QueueArn"], f"arn:gabion:sqs::{kind}:{kind}", "the ARN that is read back")
            s3.put_object(Bucket=kind, Key="key", Body=b"1")
        wait_status(server, lambda status: all(f"to {kind}:" in problems(status).get("EVENTS_FAILING", "") for kind in urls),
                    "health names each target")
        check_equal(server.metric_sum("gabion_events_messages_total"), 0, "messages that count as delivered")
        notify("kafka")
        wait_status(server, lambda status: "to kafka:" not in problems(status)["EVENTS_FAILING"], "the warning ends")
        del server.environment["GABION_EVENTS_TARGETS"]
        server.restart()
        wait_status(server, lambda status: "subscribes to nats" in problems(status).get("EVENTS_FAILING", ""), "a removed target")
        for kind in urls:
            notify(kind)
        wait_code_gone(server, "EVENTS_FAILING")


run_test(body)
