"""Uploads of a member and a visitor on lines of 1 Mbit/s. A proxy would end a request after 60 seconds."""

from browser import run_script
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory, drives=1) as server:
        run_script(server, "slow_line")


run_test(body)
