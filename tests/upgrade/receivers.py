"""Where a drive set of level 4 sends its alarms and mail: a mail server, a webhook and a heartbeat's URL, at fixed addresses."""

from pathlib import Path

from drive_set import CLUSTER_PORT, NETWORK
from mail import MailServer, Webhook
from outside import fixed_address

WEB_URL = "http://files.test"  # only for the links in mail
MAIL_PORT = CLUSTER_PORT + 2
CERTIFICATE = Path("mail")  # the folder with the certificate that the cluster trusts, and its key


class Receivers:
    """Create it before the nodes start. The mail server is stopped at first."""

    def __init__(self, drives):
        is_recorded = CERTIFICATE.exists()
        self.mail = MailServer(Path("new-mail") if is_recorded else CERTIFICATE, "implicit")
        self.mail.stop()
        self.mail.options["ssl_context"].load_cert_chain(CERTIFICATE / "chain.pem", CERTIFICATE / "key.pem")
        self.mail.port, self.mail.url = MAIL_PORT, f"smtps://127.0.0.1:{MAIL_PORT}"
        self.webhook = Webhook()
        relay = fixed_address(f"{NETWORK}.252", CLUSTER_PORT)
        relay.target_port, self.url = int(self.webhook.url.rpartition(":")[2]), relay.endpoint
        for server in drives.servers:
            server.environment["GABION_WEB_URL"] = WEB_URL

    def mail_to(self, user):
        return [mail for mail in self.mail.received if mail.to == f"{user}@firm.test"]

    def calls(self, target):
        return [call for call in self.webhook.received if call.target == target]
