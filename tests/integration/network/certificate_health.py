"""A certificate in files that expires, or cannot be loaded, reaches health, the doctor and alarms, also from a node that does not
lead. acme.py has the renewal that fails."""

from datetime import datetime, timedelta, timezone

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from mail import Webhook
from operator_cli import admin, founder, joiner, on_terminal, problems, wait_code, wait_status
from outcome import check, check_equal, run_test, say


def write_certificate(path, days, days_left, is_self_signed=False):
    """With its key, in one step."""
    key, ends = ec.generate_private_key(ec.SECP256R1()), datetime.now(timezone.utc) + timedelta(days=days_left)
    own, other = (x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)]) for name in ("files", "authority"))
    builder = x509.CertificateBuilder(own if is_self_signed else other, own, key.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(ends - timedelta(days=days)).not_valid_after(ends)
    certificate = builder.sign(key if is_self_signed else ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    pem = serialization.Encoding.PEM
    secret = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    path.with_suffix(".new").write_bytes(certificate.public_bytes(pem) + secret)
    path.with_suffix(".new").rename(path)


def body(directory):
    file, hook = directory / "files.pem", Webhook()
    write_certificate(file, 90, 15)
    first = founder(directory / "first", 1)
    joiner(first, directory / "second", 1, "--tls-certificate", str(file), "--tls-key", str(file)).start()
    admin(first, "alarm", "delay", "1s")
    admin(first, "alarm", "webhook", hook.url)

    def wait_codes(*wanted):
        def codes(status):
            return {code for code in problems(status) if code.startswith("CERTIFICATE_")}

        return wait_status(first, lambda status: codes(status) == set(wanted), f"the certificate's problems are {wanted}")

    def wait_alarm(code, state):
        while not any((each["code"], each["state"]) == (code, state) for each in hook.next().json["problems"]):
            pass

    say("a certificate runs out")
    wait_codes()
    write_certificate(file, 90, 13)
    message = problems(wait_codes("CERTIFICATE_EXPIRES"))["CERTIFICATE_EXPIRES"]
    check("n2" in message and str(file) in message, f"the node and the file are not named: {message}")
    wait_alarm("CERTIFICATE_EXPIRES", "began")
    check("CERTIFICATE_EXPIRES" in admin(first, "doctor", code=None).stdout, "the doctor overlooks it")
    write_certificate(file, 90, -1)
    check_equal(wait_codes("CERTIFICATE_EXPIRED")["health"], "error", "health with an expired certificate")
    wait_alarm("CERTIFICATE_EXPIRED", "worse")
    for output, state in ((on_terminal(first, "doctor"), "error"), (admin(first, "doctor", code=None).stdout, "warn")):
        states = [line.split()[0] for line in output.splitlines() if "CERTIFICATE_EXPIRED" in line]
        check_equal(states, [state], "the doctor's state for an expired certificate")

    say("a short-lived certificate is no problem until its renewal is overdue")
    write_certificate(file, 1, 0.33)
    wait_codes()
    wait_alarm("CERTIFICATE_EXPIRED", "ended")
    write_certificate(file, 6, 1)
    wait_codes("CERTIFICATE_EXPIRES")

    say("files that cannot be loaded")
    file.write_text("no certificate")
    check(str(file) in problems(wait_code(first, "CERTIFICATE_NOT_RENEWED"))["CERTIFICATE_NOT_RENEWED"], "the file is not named")
    write_certificate(file, 6, 2)
    wait_codes()

    say("nothing renews a self-signed certificate")
    write_certificate(file, 1, 0.9, is_self_signed=True)
    wait_codes("CERTIFICATE_EXPIRES")


if __name__ == "__main__":
    run_test(body)
