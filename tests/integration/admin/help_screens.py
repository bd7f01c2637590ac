"""--help is grouped by task, that of `serve` is short, and each example is a command line that the program accepts."""

import re
import shlex
import subprocess

from outcome import check, run_test
from server import ROOT, binary, clean_environment, free_port

UNAVAILABLE = 9


def help_of(*words):
    return subprocess.run([binary(), *words], capture_output=True, text=True, check=True).stdout


def settings():
    short, whole = help_of("serve", "--help"), help_of("serve", "--help-all")
    check(len(short.splitlines()) < 36 and "(default: 0.0.0.0:9000)" in short, f"the common flags: {short}")
    flags = re.findall(r", (--[\w-]+)\)$", help_of("config", "sample"), re.M)
    missing = [flag for flag in flags if f"\n  {flag} " not in whole]
    check(len(flags) > 100 and not missing, f"--help-all lacks {missing}")
    check("for other tasks" not in whole, "a setting has no group in tools/help.cc")


def commands():
    key, wait = help_of("admin", "key", "create", "--help"), help_of("admin", "drive", "add", "--help")
    check("key create [OPTIONS] [USER]\n" in key and "--tenant" in key, f"a grouped or inherited argument is missing: {key}")
    check("\n  --wait " in wait and "--tenant" not in wait, f"the flags of drive add: {wait}")


def internals():
    for path in re.findall(r"^ +'gabion ?(.*?)'\)", help_of("completion", "bash"), re.M):
        found = re.search(r"Excludes:|Needs:|Option Group|\b(TEXT|U?INT)\b", help_of(*path.split(), "--help"))
        check(not found, f"gabion {path} --help shows the parser's {found}")


def version_and_completion(directory):
    """install.py has what the installed completions offer."""
    check(help_of("version") == help_of("-v") == help_of("--version") != "", "the versions differ")
    script = 'source <("$0" completion bash); COMP_WORDS=(gabion admin drive ls --wi) COMP_CWORD=4; '
    script += '_gabion; echo "${COMPREPLY[@]}"'
    offered = subprocess.run(["bash", "-c", script, binary()], cwd=directory, capture_output=True, text=True, check=True).stdout
    check(offered == "--wide\n", f"bash completes with {offered}")
    unknown = subprocess.run([binary(), "completion", "csh"], capture_output=True, text=True, check=False)
    check(unknown.returncode == 64 and "bash, fish, zsh" in unknown.stderr, f"another shell: {unknown}")


def examples(directory):
    """Nothing listens at the endpoint, so a command that was understood fails only when it connects."""
    text = help_of("admin", "--help")
    check("for other tasks" not in text, "a command has no group in tools/help.cc")
    nouns = re.findall(r"^  ([a-z]+) ", text, re.M)
    lines = [line for noun in nouns for line in re.findall(r"^  gabion admin (.*)", help_of("admin", noun, "--help"), re.M)]
    check(len(lines) > 25, f"only these examples were found: {lines}")
    for name in ("passphrase", "secret.txt"):
        (directory / name).write_text("long enough for a passphrase")
    environment = {**clean_environment(directory), "GABION_ADMIN_ENDPOINT": f"http://127.0.0.1:{free_port()}",
                   "GABION_ROOT_ACCESS_KEY": ROOT.access_key, "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    for line in lines:
        done = subprocess.run([binary(), "admin", *shlex.split(line)], env=environment, cwd=directory, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60, check=False)
        check(done.returncode == UNAVAILABLE, f"gabion admin {line}: {done.stderr}")


def body(directory):
    settings()
    commands()
    internals()
    version_and_completion(directory)
    examples(directory)


if __name__ == "__main__":
    run_test(body)
