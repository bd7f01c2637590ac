"""gabion-sync as a user runs it: each Computer has a home directory of its own, with one synced folder."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

from disk_tenant import Tenant
from outcome import Failed, at_end, check, check_equal, run_test, say, wait_until
from server import Server, clean_environment

SECONDS = 60
# Root reads every folder unless it gives up these capabilities.
AS_ORDINARY_USER = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.getuid() == 0 else []


def sync_binary():
    path = Path(os.environ.get("GABION_PROGRAMS") or os.environ.get("GABION_TOOLS", "")).resolve() / "gabion-sync"
    check(path.exists(), f"{path} is missing: build the target script_tests and set GABION_TOOLS to the build folder")
    return path


def write_tree(folder, contents):
    """`contents` is as read_tree() returns it, but folders that have something in them may be left out."""
    for name, data in contents.items():
        path = Path(folder, name)
        (path if data is None else path.parent).mkdir(parents=True, exist_ok=True)
        if data is not None:
            path.write_bytes(data)


def read_tree(folder, prefix=""):
    """The bytes of each regular file and None for each folder, by path, as Disk.contents() has them."""
    found = {}
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.is_dir(follow_symlinks=False) and prefix + entry.name != ".gabion":
                found[f"{prefix}{entry.name}/"] = None
                found.update(read_tree(entry.path, f"{prefix}{entry.name}/"))
            elif entry.is_file(follow_symlinks=False):
                found[prefix + entry.name] = Path(entry.path).read_bytes()
    return found


def check_same_tree(got, want, text):
    differing = sorted(name for name in got.keys() | want.keys() if got.get(name, "absent") != want.get(name, "absent"))
    shown = [(name, str(got.get(name, "absent"))[:40], str(want.get(name, "absent"))[:40]) for name in differing[:8]]
    check(not differing, f"{text}: {len(differing)} paths differ; path, got and want are {shown}")


def paths_in(problems):
    return sorted(problem["path"] for problem in problems["first"])


def read_output(process, stdin, progress):
    """Raises TimeoutExpired if the process runs for SECONDS without a change in the value of progress()."""
    while True:
        before = progress()
        try:
            return b"".join(process.communicate(stdin, SECONDS))
        except subprocess.TimeoutExpired:
            if progress() == before:
                raise
            stdin = None


class Computer:
    is_windows = False

    def __init__(self, home, program=None):
        self.home, self.program = Path(home), program or sync_binary()
        self.home.mkdir(parents=True)
        self.folder = self.home / "Gabion"
        self.config, self.state = self.home / ".config/gabion-sync", self.home / ".local/state/gabion-sync"
        self.environment = clean_environment(self.home)
        self.log_path = self.home / "daemon.log"
        self.daemon = None
        at_end.append(self.kill)

    def spawn(self, *arguments, environment=None, cwd=None, **options):
        return subprocess.Popen([*AS_ORDINARY_USER, self.program, *arguments], env=self.environment | (environment or {}),
                                cwd=cwd or self.home, **options)

    def run(self, *arguments, code=0, stdin="", progress=lambda: None, **options):
        """Standard output and then standard error, which must be UTF-8 without control characters."""
        process = self.spawn(*arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options)
        try:
            output = read_output(process, stdin.encode(), progress).decode()
        except subprocess.TimeoutExpired:
            process.kill()
            raise Failed(f"gabion-sync {arguments} did not end: {process.communicate()}") from None
        is_expected = process.returncode in (code if isinstance(code, tuple) else (code,))
        check(is_expected, f"gabion-sync {arguments} ended with {process.returncode}, not {code}:\n{output}")
        check(not any(c < " " and c != "\n" or "\x7f" <= c <= "\x9f" or c == "\u202e" for c in output), f"raw text in {output!r}")
        return output

    def says(self, text, *arguments, **options):
        output = self.run(*arguments, **options)
        check(text in output, f"gabion-sync {arguments} does not say {text!r}:\n{output}")
        return output

    def add(self, url, key, *more, folder=None, **options):
        variables = {"AWS_ACCESS_KEY_ID": key.access_key, "AWS_SECRET_ACCESS_KEY": key.secret_key}
        return self.run("add", folder or self.folder, url, *more, environment=variables, **options)

    def sync(self, code=0):
        return self.run("run", "--once", code=code)

    def sync_approving(self):
        if "approve-deletes" in self.sync(code=(0, 5)):
            self.run("approve-deletes")
            self.sync()

    def status(self):
        return json.loads(self.run("status", "--json"))

    def wait_state(self, state, index=0):
        """The status of the folder, once it has this state."""
        seen = {}

        def reached():
            seen.update(self.status()["folders"][index])
            return seen["state"] == state
        try:
            wait_until(reached, SECONDS, f"the state is {state}", step=0.1)
        except Failed as failure:
            raise Failed(f"{failure}: {seen}") from None
        return seen

    def write(self, contents):
        write_tree(self.folder, contents)

    def tree(self):
        return read_tree(self.folder)

    def wait_file(self, name, data):
        """None waits for its absence."""
        def has_it():
            try:
                return (self.folder / name).read_bytes() == data
            except FileNotFoundError:
                return data is None
        wait_until(has_it, SECONDS, f"{self.folder / name} is {str(data)[:40]}")

    def trash(self):
        """The contents of the files in the local trash."""
        return [path.read_bytes() for path in (self.folder / ".gabion/trash").rglob("*") if path.is_file()]

    def start(self, wait=True, **options):
        with open(self.log_path, "ab") as log:
            self.daemon = self.spawn("run", stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)
        if wait:
            wait_until(lambda: self.daemon.poll() is not None or self.status()["running"], SECONDS, "the daemon answers")
            self.check_running()
        return self

    def check_running(self):
        check(self.daemon.poll() is None, f"the daemon ended with {self.daemon.poll()}:\n{self.log_path.read_text()[-2000:]}")

    def stop(self):
        """Far sooner than a request would time out."""
        self.check_running()
        self.daemon.send_signal(signal.SIGTERM)
        check_equal(self.daemon.wait(20), 0, "the daemon's exit status after SIGTERM")
        self.daemon = None

    def kill(self):
        if self.daemon is not None:
            self.daemon.kill()
            self.daemon.wait()
            self.daemon = None


class Scene:
    """An empty disk for one case, and the computers that sync it."""

    def __init__(self, directory, tenant, name):
        self.directory, self.tenant, self.server = directory / name, tenant, tenant.server
        self.disk = tenant.api.create(name)
        self.url = f"{self.server.endpoint}/{name}"
        self.computers = []

    def bare_computer(self, name):
        self.computers.append(Computer(self.directory / name))
        return self.computers[-1]

    def computer(self, name, endpoint=None, key=None):
        computer = self.bare_computer(name)
        computer.add(f"{endpoint or self.server.endpoint}/{self.disk.name}", key or self.tenant.root)
        return computer


def run_scenes(directory, tenant, cases, chosen, make_scene=Scene):
    """Calls each case with a Scene. `chosen` has names of cases, or is empty for all."""
    check(set(chosen) <= {case.__name__ for case in cases}, f"no such cases: {chosen}")
    for case in cases:
        if chosen and case.__name__ not in chosen:
            continue
        say(case.__name__)
        tenant.api.s3.close()  # the server closes a connection that was idle during a long case
        scene = make_scene(directory, tenant, case.__name__.replace("_", "-"))
        case(scene)
        for computer in scene.computers:
            if computer.daemon is not None:
                computer.stop()


def run_cases(cases):
    """A whole test: runs the cases that the arguments choose against one server."""

    def body(directory):
        with Server(directory / "server", drives=1) as server:
            run_scenes(directory, Tenant(server, "acme"), cases, sys.argv[1:])

    run_test(body)
