"""The speed of the web application in Chromium, against one node with six drives. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/web/benchmark.py

It uploads a large file with the browser and with the AWS CLI in turns, drops a folder of small files, and scrolls a large folder.
"""

import argparse

from browser import run_script
from outcome import need, run_test
from server import Server

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--mebibytes", type=int, default=1024, help="of the large file")
parser.add_argument("--rounds", type=int, default=3, help="uploads of it by each client")
parser.add_argument("--small", type=int, default=10_000, help="files in the dropped folder")
parser.add_argument("--entries", type=int, default=100_000, help="files in the large folder")
arguments = parser.parse_args()


def body(directory):
    need("aws")
    with Server(directory) as server:
        run_script(server, "../bench/web/benchmark", **vars(arguments))


run_test(body)
