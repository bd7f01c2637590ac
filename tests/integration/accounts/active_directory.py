"""Users and groups from a Samba domain controller. Its ports are fixed, so the test runs in a network namespace."""

import os
import subprocess
import sys

from outcome import at_end, check, check_equal, need, run_test, skip, wait_until
from people import ACCEPTED, REJECTED, Office, home, works
from server import Server, port_answers
from slapd import make_certificate

DOMAIN, PASSWORD = "DC=corp,DC=example,DC=com", "Correct-horse-7"
FILTER = "(&(objectCategory=person)(|(sAMAccountName=%s)(userPrincipalName=%s)))"


def run(*command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=280, check=False)
    check(done.returncode == 0, f"{command}: {done.stderr[-2000:]}")


class Samba:
    def __init__(self, directory):
        directory.mkdir()
        self.ca, self.config = make_certificate(directory), directory / "etc/smb.conf"
        (directory / "empty.conf").touch()
        options = {"server services": "ldap", "tls certfile": self.ca, "tls keyfile": directory / "key.pem", "tls cafile": self.ca,
                   "pid directory": directory, "ncalrpc dir": directory / "rpc", "log file": directory / "log",
                   "vfs objects": "dfs_samba4 acl_xattr xattr_tdb"}
        settings = [f"--option={name}={value}" for name, value in options.items()]
        run("samba-tool", "domain", "provision", "-s", directory / "empty.conf", f"--targetdir={directory}", "--realm=CORP.EXAMPLE.COM",
            "--domain=CORP", "--host-name=dc", "--host-ip=127.0.0.1", "--dns-backend=NONE", f"--adminpass={PASSWORD}", *settings)
        process = subprocess.Popen(["/usr/sbin/samba", "-i", "-M", "single", "-s", self.config, *settings], stdin=subprocess.PIPE)
        at_end.extend([process.kill, process.wait])
        wait_until(lambda: port_answers(636), 120, "Samba listens", step=0.2)

    def tool(self, *arguments):
        run("samba-tool", *arguments, "-s", self.config)


def body(directory):
    run("ip", "link", "set", "lo", "up")
    samba = Samba(directory / "samba")
    for name in ("gabion", "bob", "cid", "dan"):
        samba.tool("user", "add", name, PASSWORD)
    samba.tool("user", "add", "ann", PASSWORD, "--given-name=Änn", "--surname=Lee (Design)")
    for group, member in (("Design", "ann"), ("All Staff", "Design")):
        samba.tool("group", "add", group)
        samba.tool("group", "addmembers", group, member)
    (directory / "password").write_text(PASSWORD)
    settings = ["--bind-dn=gabion@corp.example.com", f"--password-file={directory / 'password'}", f"--base={DOMAIN}",
                f"--user-filter={FILTER}", f"--group=CN=All Staff,CN=Users,{DOMAIN}=staff", f"--ldap-ca-file={samba.ca}",
                f"--group=CN=Domain Users,CN=Users,{DOMAIN}=all"]
    with Server(directory / "server", drives=1) as server:
        office = Office(server, "corp")
        for url in ("ldap://127.0.0.1", "ldaps://127.0.0.1"):
            office.command("ldap", "set", url, *settings)
            check_equal([office.attempt("ann@corp.example.com", each) for each in ("", "wrong", PASSWORD)],
                        [REJECTED, REJECTED, ACCEPTED], f"passwords at {url}")
        ann, *others = (office.device(name, PASSWORD) for name in ("ann", "bob", "cid", "dan"))
        check_equal((office.groups("ann"), office.groups("bob")), (["all", "staff"], ["all"]), "nested and primary groups")
        samba.tool("user", "add", "eve", PASSWORD, "--given-name=Eve", "--surname=O'Brien")
        check_equal([office.offered(text) for text in ("o'b", "Lee (")], [{"eve": "Eve O'Brien"}, {"ann": "Änn Lee (Design)"}], "names")
        for device, change in zip(others, (["disable", "bob"], ["setexpiry", "cid", "--days=0"], ["delete", "dan"])):
            check(works(device), f"no access before {change}")
            samba.tool("user", *change)
            office.command("ldap", "sync")
            check(not works(device), f"access after {change}")
        home(ann).put("diary", b"private")
        samba.tool("user", "rename", "ann", "--samaccountname=anna", "--upn=anna@corp.example.com")
        samba.tool("user", "add", "ann", PASSWORD)
        check_equal([home(office.device(name, PASSWORD)).contents() for name in ("ann", "anna")], [{}, {"diary": b"private"}],
                    "the homes of a reused and of a changed name")


if __name__ == "__main__":
    need("samba", "samba-tool", "unshare", "ip")
    if sys.argv[1:] != ["inside"]:
        if subprocess.run(["unshare", "--net", "true"], check=False).returncode != 0:
            skip("network namespaces", "unshare --net fails")
        os.execvp("unshare", ["unshare", "--net", sys.executable, __file__, "inside"])
    run_test(body)
