"""Of several saves that began with the same policy or rules, as the console sends them, exactly one is stored."""

from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote, urlencode

from company import policy
from console_api import Console
from disk_tenant import allow
from outcome import check, check_equal, run_test
from people import Office
from server import Server

EDITORS = 4


def race(consoles, save, refused):
    """Returns the number of the editor who won."""
    with ThreadPoolExecutor(EDITORS) as pool:
        statuses = [reply.status for reply in pool.map(save, consoles, range(EDITORS))]
    check_equal((statuses.count(refused), min(statuses) < 300), (EDITORS - 1, True), f"the answers {statuses}")
    return statuses.index(min(statuses))


def bucket_setting(consoles, setting, write):
    path, seen = f"s3/box?{setting}", "none"
    for step in ("first", "second"):
        def save(console, number, step=step, seen=seen):
            return console.send("PUT", path, write(f"{step}{number}").encode(), {"x-gabion-if-setting": seen})

        winner = race(consoles, save, 412)
        check_equal(consoles[0].send("DELETE", path, b"", {"x-gabion-if-setting": seen}).status, 412, "a stale deletion")
        stored = consoles[0].send("GET", path)
        check(f"{step}{winner}".encode() in stored.body, f"the stored {setting}: {stored}")
        seen = stored.headers["x-gabion-setting"]
    check(consoles[0].send("DELETE", path, b"", {"x-gabion-if-setting": seen}).ok, "a deletion of what was read")


def iam_policy(office, consoles, statement, previous, **fields):
    def text(number):
        return policy({**statement, "Sid": f"{fields['Action']}{number}"})

    def save(console, number):
        form = urlencode({**fields, "PolicyDocument": text(number), "PreviousDocument": previous}).encode()
        return console.send("POST", "iam", form, {"content-type": "application/x-www-form-urlencoded"})

    winner = race(consoles, save, 409)
    check(quote(text(winner), safe="").encode() in office.iam("GetAccountAuthorizationDetails").body, f"the result of {fields}")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        office = Office(server, "acme")
        office.api.s3.create_bucket("box")
        consoles = [Console(server.admin_port) for _ in range(EDITORS)]
        for console in consoles:
            console.must("POST", "session", {"user": office.root.access_key, "password": office.root.secret_key})
        root = {"AWS": "arn:aws:iam::acme:root"}
        bucket_setting(consoles, "policy", lambda name: policy(allow("s3:GetObject", f"box/{name}", Principal=root)))
        bucket_setting(consoles, "lifecycle", lambda name: f"<LifecycleConfiguration><Rule><ID>{name}</ID><Filter/>"
                       "<Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>")
        read, trust = allow("s3:GetObject", "box/*"), {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": root}
        office.iam("CreateRole", RoleName="r", AssumeRolePolicyDocument=policy(trust))
        office.iam("CreatePolicy", PolicyName="p", PolicyDocument=policy(read))
        iam_policy(office, consoles, trust, policy(trust), Action="UpdateAssumeRolePolicy", RoleName="r")
        iam_policy(office, consoles, read, "", Action="PutRolePolicy", RoleName="r", PolicyName="inline")
        iam_policy(office, consoles, read, policy(read), Action="CreatePolicyVersion", PolicyArn="arn:aws:iam::acme:policy/p",
                   SetAsDefault="true")


if __name__ == "__main__":
    run_test(body)
