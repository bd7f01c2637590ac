"""No decision depends on the wording of an error: the given scripts pass with a program that appends text to every message."""

import os
import subprocess
import sys
from pathlib import Path

from outcome import check, run_test

TESTS = Path(__file__).resolve().parent.parent


def main(folder):
    tools = Path(os.environ["GABION_TOOLS"])
    folder.chmod(0o755)  # some scripts start the server as another user
    program = folder / "gabion"
    program.write_text(f'#!/bin/sh\nexport PLANTED_BUG=longer_messages\nexec "{tools}/gabion-planted" "$@"\n')
    program.chmod(0o755)
    (folder / "gabion-sync").symlink_to(tools / "gabion-sync")
    refusal = subprocess.run([program, "serve", "--config", f"{folder}/absent.toml"], capture_output=True, text=True, check=False)
    check("[and more]" in refusal.stderr, f"the program does not lengthen its messages: {refusal.stderr}")
    for script in sys.argv[1:]:
        ended = subprocess.run([sys.executable, TESTS / script], env={**os.environ, "GABION_PROGRAMS": str(folder)}, check=False)
        check(ended.returncode == 0, f"{script} fails with longer messages")


run_test(main)
