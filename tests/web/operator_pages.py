"""Storage classes, encryption keys and the doctor in the console. The argument names a group of cases in operator_pages.mjs."""

import secrets

from browser import chosen_group, key_of, run_script
from disk_tenant import Tenant, succeeds
from outcome import check_equal, run_test
from server import Server


def body(directory):
    with Server(directory, drives=3) as server:
        run_script(server, "operator_pages", group=chosen_group(), boss=key_of(Tenant(server, "acme").root))


def master_key(directory):
    by_hand = Server(directory / "by-hand", drives=1, environment={"GABION_MASTER_KEY": secrets.token_hex(32)})
    with Server(directory / "server", drives=3) as server, by_hand:
        succeeds(by_hand.s3().create_bucket("kept"))
        succeeds(by_hand.s3().put("kept", "file", b"content"))
        next_key = secrets.token_hex(32)
        boss = key_of(Tenant(server, "acme").root)
        run_script(server, "operator_pages", group="master_key", boss=boss, byHand=by_hand.admin_endpoint, nextKey=next_key)
        by_hand.environment["GABION_MASTER_KEY"] = next_key
        check_equal(by_hand.restart().s3().get("kept", "file").body, b"content", "an object under the key that was typed")


run_test(master_key if chosen_group() == "master_key" else body)
