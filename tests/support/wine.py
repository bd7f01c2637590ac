"""The sync client for Windows under Wine. GABION_WINDOWS names a folder with the output of `tools/package windows`; without it,
that is built."""

import contextlib
import os
import re
import signal
import subprocess
from pathlib import Path

from outcome import at_end, check, check_equal, need
from server import clean_environment
from sync_client import SECONDS, Computer

SOURCE = Path(__file__).resolve().parents[2]
SHARE_NOTHING, SHARE_READING = 0, 1


def windows_path(path):
    return "Z:" + str(path).replace("/", "\\")


class Wine:
    """An installation of Windows."""

    def __init__(self, directory, environment=None):
        self.package = Path(os.environ.get("GABION_WINDOWS", directory / "package")).resolve()
        if "GABION_WINDOWS" not in os.environ:
            subprocess.run([SOURCE / "tools/package", "windows", "--output", self.package], check=True)
        need("wine", "wineserver")
        self.client, self.prefix, self.helper = self.package / "gabion-sync.exe", directory / "wine", directory / "helper.exe"
        self.prefix.mkdir()
        # Without mscoree and mshtml, Wine downloads neither Mono nor Gecko.
        self.variables = {"WINEPREFIX": str(self.prefix), "WINEDEBUG": "-all,err+module",
                          "WINEDLLOVERRIDES": "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=d"} | (environment or {})
        self.environment = clean_environment(directory) | self.variables
        subprocess.run(["x86_64-w64-mingw32-gcc-posix", "-municode", "-o", self.helper,
                        SOURCE / "tests/support/helpers/windows_program.c", "-lcrypt32"], check=True)
        at_end.insert(0, lambda: subprocess.run(["wineserver", "--kill"], env=self.environment, check=False))
        # Wine's services inherit the output of the first program, which must therefore not be a pipe.
        with open(directory / "wine.log", "wb") as log:
            for command in (["wineserver", "--persistent"], ["wine", "wineboot", "--init"], ["wine", "winecfg", "-v", "win10"]):
                subprocess.run(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True)

    def spawn(self, *command, environment=None, **options):
        return subprocess.Popen(["wine", *command], env=self.environment | (environment or {}), **options)

    def run(self, *command, code=0):
        process = self.spawn(*command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        output = process.communicate(timeout=2 * SECONDS)[0]
        check(code in (None, process.returncode), f"{command} ended with {process.returncode}:\n{output}")
        return output

    @contextlib.contextmanager
    def holding(self, path, sharing):
        """Another program has the file open for writing."""
        with self.spawn(self.helper, "hold", windows_path(path), str(sharing), stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE) as program:
            check(program.stdout.readline(), f"a program cannot open {path}")
            yield


class WindowsComputer(Computer):
    """Takes and prints the paths of Linux, so that a scenario runs on both systems."""

    is_windows = True

    def __init__(self, home, wine):
        super().__init__(home, "wine")
        self.client = wine.client
        self.config, self.state = self.home / "AppData/settings", self.home / "AppData/state"
        self.environment |= wine.variables | {"GABION_SYNC_HOME": windows_path(self.home / "AppData")}

    def spawn(self, *arguments, **options):
        paths = [self.home / word[2:] if str(word).startswith("~/") else word for word in arguments]
        return super().spawn(self.client, *(windows_path(word) if isinstance(word, Path) else word for word in paths), **options)

    def run(self, *arguments, **options):
        return re.sub(r"\bZ:/", "/", super().run(*arguments, **options))

    def stop(self):
        self.check_running()
        self.daemon.send_signal(signal.SIGINT)
        check_equal(self.daemon.wait(20), 0, "the daemon's exit status after Ctrl-C")
        self.daemon = None
