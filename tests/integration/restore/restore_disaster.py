"""A node with one of everything is backed up under load, lost, and restored on a node with fewer drives."""

from disaster import SETTINGS, run_disaster
from load import KIB
from outcome import run_test
from server import Server


def body(directory):
    def node(drives):
        return lambda place: [Server(place, drives=drives, arguments=SETTINGS).start()]

    restored = run_disaster(directory, node(6), node(4), sizes=(200, 3 * KIB, 20 * KIB), operations=100, points=2)
    restored[0].stop()


run_test(body)
