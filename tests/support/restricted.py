"""Executes a command under the restrictions of a service manager.

restricted.py deny CALL COMMAND...    one system call fails
restricted.py unit FILE COMMAND...    a systemd unit's SystemCallFilter= and MemoryDenyWriteExecute= apply
"""

import ctypes
import errno
import mmap
import os
import re
import subprocess
import sys
from pathlib import Path

ALLOW, DENY, MASKED_EQUAL = 0x7FFF0000, 0x50000 | errno.EPERM, 7
library = ctypes.CDLL("libseccomp.so.2")
library.seccomp_init.restype = ctypes.c_void_p


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int), ("mask", ctypes.c_uint64), ("value", ctypes.c_uint64)]


def install(default, action, calls, *comparisons):
    context = ctypes.c_void_p(library.seccomp_init(default))
    array = (Comparison * len(comparisons))(*comparisons)
    for number in (library.seccomp_syscall_resolve_name(call.encode()) for call in calls):
        assert number < 0 or library.seccomp_rule_add_array(context, action, number, len(array), array) == 0
    assert library.seccomp_load(context) == 0


def calls_in(names):
    calls = {name for name in names if name[0] != "@"}
    for group in set(names) - calls:
        listing = subprocess.check_output(["systemd-analyze", "syscall-filter", group], text=True)
        calls |= calls_in(re.findall(r"^ +([@\w-]+)$", listing, re.MULTILINE))
    return calls


def apply_unit(text):
    allowed = set()
    for denies, names in re.findall(r"^SystemCallFilter=(~?)(.*)", text, re.MULTILINE):
        allowed = allowed - calls_in(names.split()) if denies else allowed | calls_in(names.split())
    if "\nMemoryDenyWriteExecute=yes" in text:
        for call, bits in (("mmap", mmap.PROT_WRITE | mmap.PROT_EXEC), ("mprotect", mmap.PROT_EXEC)):
            install(ALLOW, DENY, [call], Comparison(2, MASKED_EQUAL, bits, bits))
    if os.getuid() == 0:
        os.setgid(65534)
        os.setuid(65534)
    install(DENY, ALLOW, allowed)


if __name__ == "__main__":
    mode, subject, *command = sys.argv[1:]
    program = command[0]  # the archive's launcher needs to be started by its path
    if mode == "unit":
        program = os.open(program, os.O_RDONLY)  # another user may not reach its folder
        apply_unit(Path(subject).read_text())
    else:
        install(ALLOW, DENY, [subject])
    os.execve(program, command, os.environ)
