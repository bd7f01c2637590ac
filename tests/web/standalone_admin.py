"""The pages under Cluster on a single node, which a second node then joins with the command that the page has shown."""

import shlex

from browser import key_of, run_script
from disk_tenant import Tenant
from operator_cli import admin, admin_json
from outcome import check_equal, run_test, wait_until
from server import Server, free_port


def body(directory):
    with Server(directory / "server", drives=3) as server:
        server.kill_with_shared_memory()  # which leaves a gap in the audit log
        server.start()
        wait_until(lambda: admin(server, "health", "acknowledge", "AUDIT_LOST", code=None).returncode == 0, 60, "it is acknowledged")
        shown = directory / "join-command"
        boss = key_of(Tenant(server, "acme").root)
        run_script(server, "standalone_admin", boss=boss, listen=f"127.0.0.1:{free_port()}", joinFile=str(shown))
        words = shlex.split(shown.read_text().replace("ADDRESS:9002", f"127.0.0.1:{free_port()}"))
        check_equal((words[:2], words[-1]), (["gabion", "serve"], "DRIVE..."), "the command")
        with Server(directory / "second", drives=1, arguments=words[2:-1]):
            check_equal([node["name"] for node in admin_json(server, "node", "ls")["items"]], ["n1", "n2"], "the nodes")


if __name__ == "__main__":
    run_test(body)
