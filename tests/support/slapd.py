"""Debian's OpenLDAP server on loopback, with a service account that may read everything but passwords."""

import subprocess

from outcome import at_end, check, need, wait_until
from server import free_port, port_answers

SUFFIX = "dc=example,dc=com"
PEOPLE, SERVICE, MANAGER = f"ou=people,{SUFFIX}", f"cn=gabion,{SUFFIX}", f"cn=manager,{SUFFIX}"
SERVICE_PASSWORD = "the service's secret"

# bind_anon_dn: a name without a password binds anonymously and succeeds, as at Active Directory.
CONFIG = """include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile {0}/ca.pem
TLSCertificateKeyFile {0}/key.pem
allow bind_anon_dn
sizelimit 500
database mdb
directory {0}
dbnosync
maxsize 100000000
suffix {suffix}
rootdn {manager}
rootpw manager
index objectClass,uid,member eq
limits dn.exact="{service}" size.prtotal=unlimited
access to attrs=userPassword by * auth
access to * by users read
overlay ppolicy
"""


def password_of(name):
    return f"pass word of {name}"


def user_dn(name):
    return f"uid={name},{PEOPLE}"


def group_dn(name):
    return f"cn={name},ou=groups,{SUFFIX}"


def make_certificate(directory):
    """Self-signed for 127.0.0.1, as ca.pem and key.pem."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=directory", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", directory / "key.pem",
                    "-out", directory / "ca.pem"], check=True, capture_output=True)
    return directory / "ca.pem"


class Slapd:
    """Also listens on 127.0.0.2, for which its certificate is not valid."""

    def __init__(self, directory):
        need("slapd", "ldapmodify", "openssl")
        directory.mkdir()
        self.directory, self.port, self.tls_port = directory, free_port(), free_port()
        self.url, self.ca, self.password_file = f"ldap://127.0.0.1:{self.port}", make_certificate(directory), directory / "password"
        self.password_file.write_text(SERVICE_PASSWORD + "\n")
        (directory / "slapd.conf").write_text(CONFIG.format(directory, suffix=SUFFIX, manager=MANAGER, service=SERVICE))
        at_end.append(self.stop)
        self.start()
        self.change(f"dn: {SUFFIX}\nobjectClass: domain",
                    *(f"dn: ou={unit},{SUFFIX}\nobjectClass: organizationalUnit" for unit in ("people", "groups")),
                    f"dn: {SERVICE}\nobjectClass: person\nsn: service\nuserPassword: {SERVICE_PASSWORD}")

    def start(self):
        urls = " ".join(f"ldap://127.0.0.{n}:{self.port} ldaps://127.0.0.{n}:{self.tls_port}" for n in (1, 2))
        self.process = subprocess.Popen(["/usr/sbin/slapd", "-d", "0", "-f", self.directory / "slapd.conf", "-h", urls])
        wait_until(lambda: port_answers(self.port), 60, "slapd listens")

    def stop(self):
        self.process.kill()
        self.process.wait()

    def modify_command(self):
        return ["ldapmodify", "-a", "-x", "-H", self.url, "-D", MANAGER, "-w", "manager"]

    def change(self, *records):
        """Records of LDIF; those without a changetype are added."""
        done = subprocess.run(self.modify_command(), input="\n\n".join(records), text=True, capture_output=True, check=False)
        check(done.returncode == 0, f"ldapmodify: {done.stderr}")

    def add_users(self, *names):
        self.change(*(f"dn: {user_dn(name)}\nobjectClass: account\nobjectClass: simpleSecurityObject\n"
                      f"userPassword: {password_of(name)}" for name in names))

    def add_person(self, name, full_name):
        self.change(f"dn: {user_dn(name)}\nobjectClass: inetOrgPerson\nsn: x\ncn: {full_name}\nuserPassword: {password_of(name)}")

    def add_group(self, name, *members):
        self.change(f"dn: {group_dn(name)}\nobjectClass: groupOfNames\n" + "\n".join(f"member: {dn}" for dn in members))

    def replace(self, dn, attribute, *values):
        self.change(f"dn: {dn}\nchangetype: modify\nreplace: {attribute}\n" + "\n".join(f"{attribute}: {each}" for each in values))

    def delete(self, *dns):
        self.change(*(f"dn: {dn}\nchangetype: delete" for dn in dns))

    def settings(self, *groups, url=None, **more):
        """The arguments of `gabion admin ldap set`. Each group maps to one of the same name."""
        options = {"bind_dn": SERVICE, "password_file": self.password_file, "base": PEOPLE, **more}
        return [url or self.url, *(f"--{name.replace('_', '-')}={value}" for name, value in options.items()),
                *(f"--group={group_dn(name)}={name}" for name in groups)]
