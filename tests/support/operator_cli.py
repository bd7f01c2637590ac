"""Runs `gabion admin` against a Server, and joins further Servers to it."""

import json
import os
import pty
import subprocess

from outcome import at_end, check, check_equal, wait_until
from server import Server, binary, clean_environment, free_port, run_admin


def admin(server, *arguments, code=0):
    """The finished process. With code=None any exit code is accepted."""
    done = run_admin(server, *arguments)
    check(code in (None, done.returncode), f"{' '.join(arguments)} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


def admin_json(server, *arguments):
    return json.loads(admin(server, "--json", *arguments).stdout)


def local_admin(server, *arguments, **variables):
    """The finished process of a command that has to find the server by itself."""
    environment = clean_environment(server.directory) | {"GABION_ADMIN_LISTEN": f"127.0.0.1:{server.admin_port}"} | variables
    return subprocess.run([binary(), "admin", *arguments], env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=120, check=False)  # fmt: skip


def on_terminal(server, *words, typed=""):
    """All that a terminal shows."""
    ours, theirs = pty.openpty()
    keys = clean_environment(server.directory) | server.credentials_environment
    command = [binary(), "admin", "--endpoint", server.admin_endpoint, *words]
    with subprocess.Popen(command, env=keys, stdin=theirs if typed else subprocess.DEVNULL, stdout=theirs, stderr=theirs):
        os.write(ours, typed.encode())
        os.close(theirs)
        shown = b""
        try:
            while piece := os.read(ours, 65536):
                shown += piece
        except OSError:  # the program has closed the terminal
            os.close(ours)
    return shown.decode().replace("\r\n", "\n")


def recover(server, lost):
    """The finished process of `gabion recover-metadata` on the drives of a stopped server."""
    command = [*server.command, "recover-metadata", "--lost", lost, "--yes", *map(str, server.drives)]
    environment = clean_environment(server.directory) | server.credentials_environment
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=False)


def wait_status(server, condition, what, seconds=90):
    """Waits until `cluster status` meets the condition, and returns that status."""

    def met():
        status = server.cluster_status()
        return status if status and condition(status) else None

    return wait_until(met, seconds, what, step=0.3)


def wait_code(server, code):
    return wait_status(server, lambda status: code in problems(status), f"health reports {code}")


def wait_code_gone(server, code):
    wait_status(server, lambda status: code not in problems(status), f"{code} ends")


def audit_segments(*drives):
    """The names of the audit log's encrypted segments, which all copies share."""
    return {path.name.rpartition("-")[0] for drive in drives for path in (drive / "audit").glob("*.enc")}


def problems(status):
    """The messages of the health problems, by code."""
    found = {}
    for problem in status["problems"]:
        found[problem["code"]] = found.get(problem["code"], "") + problem["message"] + "\n"
    return found


def founder(directory, drives):
    """A running node that others can join."""
    return Server(directory, drives=drives, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"]).start()


def joiner(first, directory, drives, *arguments):
    """A node with a token for the cluster of the founder `first`. It is not started."""
    token = admin(first, "cluster", "token").stdout.strip()
    joining = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--join", first.arguments[1], "--token", token]
    return Server(directory, drives=drives, arguments=[*joining, *arguments])


def start_trace(server, *arguments):
    command = [binary(), "admin", "--endpoint", server.admin_endpoint, "trace", "--duration", "2m", *arguments]
    environment = clean_environment(server.directory) | server.credentials_environment
    process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    at_end.append(process.kill)
    check_equal(process.stderr.readline(), "tracing; Ctrl-C ends it\n", "the start of a trace")
    return process
