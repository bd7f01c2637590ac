"""`gabion admin` does not take a member that an answer lacks for a zero, where its exit code depends on it."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from admin_exits import DONE, UNAVAILABLE, Admin
from outcome import check, check_equal, run_test

VERIFICATION = {"running": False, "blocks": 1, "blocksRead": 0, "uncheckedBlocks": 0, "lostObjects": 0}
PASS = {"versions": 0, "bytes": 0, "findingCount": 0, "findings": []}
CASES = (  # a command, an answer to all its requests that means success, and the members that it depends on
    ("class verify COLD", {"verification": VERIFICATION}, ("lostObjects", "uncheckedBlocks", "running")),
    ("job watch J-1", {"name": "J-1", "state": "done", "failedBlocks": 0}, ("failedBlocks",)),
    ("backup now main --wait", {"name": "main", "number": 1, "flushesDone": 1, "unreadableCount": 0}, ("number", "unreadableCount")),
    ("import status old --wait", {"remote": "old", "busy": False, "noteCount": 0, "lastCopy": PASS},
     ("busy", "noteCount", "findingCount")),
)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(self.server.answer)))
        self.end_headers()
        self.wfile.write(self.server.answer.encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


def body(_directory):
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as mock:
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        admin = Admin(None, endpoint=f"http://127.0.0.1:{mock.server_port}")
        for command, answer, members in CASES:
            mock.answer = whole = json.dumps({"apiVersion": "gabion.admin/v1", **answer})
            done = admin.run(*command.split())
            check_equal(done.returncode, DONE, f"{command}: {done.stderr}")
            for member in members:
                mock.answer = whole.replace(f'"{member}"', '"renamed"')
                done = admin.run(*command.split())
                check(done.returncode == UNAVAILABLE and member in done.stderr, f"{command} without {member}: {done.stderr}")
        mock.shutdown()


if __name__ == "__main__":
    run_test(body)
