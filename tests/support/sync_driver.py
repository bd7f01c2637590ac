"""Plays the engine of the sync client through sync_driver.cc, so that a test can start single jobs against a real server."""

import itertools
import json
import os
import subprocess
from pathlib import Path

from outcome import at_end, check, check_equal, wait_until
from server import clean_environment

PATIENCE = 120
keys = itertools.count(1)


class Driver:
    """`settings` replace those of the disk. A second driver in the same directory continues the work of the first."""

    def __init__(self, directory, disk, /, environment=None, **settings):
        self.folder, self.state = directory / "folder", directory / "state"
        self.folder.mkdir(parents=True, exist_ok=True)
        credentials = disk.s3.credentials
        settings = {
            "origin": f"http://127.0.0.1:{disk.s3.port}",
            "disk": disk.name,
            "access_key": credentials.access_key,
            "secret_key": credentials.secret_key,
            "folder": str(self.folder),
            "state": str(self.state),
            **settings,
        }
        command = [Path(os.environ["GABION_TOOLS"]) / "sync_driver", json.dumps(settings)]
        environment = {**clean_environment(directory), **(environment or {})}
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment, text=True)
        self.finished = {}
        at_end.append(self.kill)

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        if kind is None and self.process.poll() is None:
            self.process.stdin.close()
            check_equal(self.process.wait(30), 0, "the exit code of the driver")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ask(self, verb, **fields):
        """The commands without an answer of their own return the counters."""
        print(json.dumps({"do": verb, **fields}), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        check(line, f"the driver ended during {verb}")
        return json.loads(line)

    def count(self, name):
        return self.ask("counters")[name]

    def start(self, *jobs):
        """The keys of the jobs."""
        jobs = [{**job, "key": next(keys)} for job in jobs]
        self.ask("start", jobs=jobs)
        return [job["key"] for job in jobs]

    def is_finished(self, key):
        if str(key) not in self.finished:
            self.finished.update(self.ask("take_finished"))
        return str(key) in self.finished

    def result(self, key):
        wait_until(lambda: self.is_finished(key), PATIENCE, f"job {key} is finished", step=0.005)
        return self.finished[str(key)]

    def attempt(self, *jobs):
        return [self.result(key) for key in self.start(*jobs)]

    def error(self, job):
        return self.attempt(job)[0].get("error")

    def run(self, *jobs):
        """The results of jobs that must succeed."""
        results = self.attempt(*jobs)
        check_equal([result for result in results if "error" in result], [], "the failed jobs")
        return results

    def nodes(self):
        """The disk's listing, by name."""
        found, page = {}, {"next": ""}
        while True:
            page = self.ask("list", page=page["next"])
            check("error" not in page, f"the listing: {page}")
            found.update({node["name"]: node for node in page["nodes"]})
            if not page["next"]:
                return found

    def uploads(self, contents, replaced=None):
        """Writes and hashes files, and returns the jobs that upload them to the root. `replaced` is as nodes() returns it."""
        for name, data in contents.items():
            if data is not None:
                (self.folder / name).write_bytes(data)
        jobs = []
        for name, hashed in zip(contents, self.run(*({"action": "hash", "file": name} for name in contents))):
            job = {"action": "upload", "file": name, "digest": hashed["digest"], "parent": "root", "name": name, "path": name}
            old = (replaced or {}).get(name)
            if old:
                job.update(node=old["node"], revision=old["revision"], replaced_digest=old["digest"])
            jobs.append({"node": self.ask("new_id"), **job})
        return jobs

    def upload(self, name, data, replaced=None):
        """Without data, the file stays as it is."""
        return self.uploads({name: data}, replaced)[0]

    def bytes_for(self, direction, *jobs):
        before = self.count(direction)
        self.run(*jobs)
        return self.count(direction) - before

    def downloaded(self, result):
        return (self.folder / result["file"]).read_bytes()


def download(node):
    """The job for a file in the root."""
    return {"action": "download", "path": node["name"], **node}
