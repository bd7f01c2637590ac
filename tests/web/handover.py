"""An administrator names people and hands a leaver over, in the console."""

from browser import person, run_script
from link_visitor import new_link
from outcome import check_equal, run_test
from people import Office, home
from server import Server


def body(directory):
    with Server(directory / "server", drives=1) as server:
        office = Office(server, "acme")
        ida = person(office, "ida")
        office.admin("policy", "attach", "AdministratorAccess", "--user", "ida")
        office.admin("user", "set", "ida", "--display-name", "Ida Novák")
        gus, board = office.user("gus"), office.api.create("board")
        path = "Customers/Müller & Söhne/Offer for the new warehouse, final.txt"
        home(gus).put(path, b"x")
        home(gus).share("reader", user="ida", path="Customers")
        board.put("minutes.txt", b"x")
        board.share("editor", user="gus")
        links = [new_link(server, home(gus), path), new_link(server, gus.disk("board"), "minutes.txt")]
        old = home(office.user("olga"))
        old.put("list.txt", b"x")
        links.append(new_link(server, old, "list.txt"))
        office.admin("user", "set", "olga", "--display-name", "Olga Šimková")
        office.admin("user", "delete", "olga", "--yes")
        run_script(server, "handover", ida=ida)
        check_equal([each.get("content").status for each in links], [200] * 3, "the leavers' links")


if __name__ == "__main__":
    run_test(body)
