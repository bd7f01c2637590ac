"""pyarrow and deltalake, unmodified, from the machine's own Python registry. Usage: tables.py BUILD_DIR pyarrow|deltalake"""

import sys
from pathlib import Path

from client import Client, client_test
from toolchains import build
from score import passed_by

SOURCE = Path(__file__).parent / "tables"
PROGRAMS = {"pyarrow": "use_pyarrow.py", "deltalake": "use_deltalake.py"}
FOLDER, LIBRARY = Path(sys.argv[1]), sys.argv[2]


def body(server, work):
    server.s3().create_bucket("box")
    passed_by(Client(server, work, {"ENDPOINT": server.endpoint}).run(FOLDER / "bin/python", SOURCE / PROGRAMS[LIBRARY]))


if not (FOLDER / "bin/pip").exists():
    build(sys.executable, "-m", "venv", FOLDER, cwd=SOURCE)
build(FOLDER / "bin/pip", "install", "--quiet", "--only-binary", ":all:", "-r", "requirements.txt", cwd=SOURCE)
client_test(body)
