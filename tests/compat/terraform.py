"""Terraform and OpenTofu with AWS's provider, unmodified, set up as docs/guide/clients.md says: one applies S3 and IAM
resources, the other changes and destroys them, and the plan after each step is empty. Usage: terraform.py BUILD_DIR"""

import json
import re
import shutil
import sys
from pathlib import Path

from client import Client
from conda import conda_prefix
from outcome import check, check_equal, run_test
from s3 import S3, Credentials, unverified_tls
from score import passed
from server import ROOT, Server
from vault import self_signed

GUIDE = Path(__file__).parents[2] / "docs/guide/clients.md"
PREFIX = conda_prefix(sys.argv[1], "terraform=1.15.5", "opentofu=1.11.5", "terraform-provider-aws=6.46.0")
SECONDS = 900


def s3_of(server, credentials=ROOT):
    return S3("127.0.0.1", server.port, credentials, tls=unverified_tls())


def state(client):
    return json.loads((client.directory / "terraform.tfstate").read_text())


def apply(client, program, stage):
    client.environment["TF_VAR_stage"] = stage
    client.run(program, "apply", "-auto-approve", timeout=SECONDS)
    client.run(program, "plan", "-detailed-exitcode", timeout=SECONDS)
    app = s3_of(client.server, Credentials(*state(client)["outputs"]["key"]["value"]))
    check_equal((app.get("data", "stage.txt").body.decode(), app.put("data", "k", b"").status), (stage, 403), "the user's rights")
    tags = s3_of(client.server).request("GET", "/data", [("tagging", "")]).body.decode()
    check_equal(sorted(re.findall("<Key>(.*?)<", tags)), sorted([stage, "team"]), "the bucket's tags")
    return app


def prepare(server, work, certificate):
    work.mkdir()
    (work / "provider.tf").write_text(re.search(r"```hcl\n(.*?)```", GUIDE.read_text(), re.DOTALL).group(1))
    shutil.copy(Path(__file__).parent / "terraform/main.tf", work)
    # An override needs no `init`, and spares each command the checksum of a provider of 1.3 GB.
    provider = next(PREFIX.glob("plugins/**/terraform-provider-aws*")).parent
    (work / "settings.tfrc").write_text(
        f'provider_installation {{\n  dev_overrides {{\n    "registry.terraform.io/hashicorp/aws" = "{provider}"\n  }}\n}}\n')
    client = Client(server, work, {"TF_VAR_endpoint": f"https://127.0.0.1:{server.port}", "SSL_CERT_FILE": str(certificate),
                                   "TF_CLI_CONFIG_FILE": str(work / "settings.tfrc"), "TF_CLI_ARGS": "-no-color",
                                   "CHECKPOINT_DISABLE": "1"})
    del client.environment["NO_PROXY"]
    return client


def body(directory):
    certificate, key = self_signed(directory)
    with Server(directory / "server", arguments=["--tls-certificate", str(certificate), "--tls-key", str(key)]) as server:
        client = prepare(server, directory / "work", certificate)
        apply(client, PREFIX / "bin/terraform", "first")
        passed("settings", "Terraform applies buckets and their settings")
        passed("identities", "Terraform applies users, groups, roles and policies")
        app = apply(client, PREFIX / "bin/tofu", "second")
        passed("settings", "OpenTofu changes them")
        client.run(PREFIX / "bin/tofu", "destroy", "-auto-approve", timeout=SECONDS)
        check(b"<Bucket>" not in s3_of(server).request("GET", "/").body, "no bucket is left")
        check_equal(app.request("GET", "/").error_code(), "InvalidAccessKeyId", "the user's key")
        passed("identities", "OpenTofu destroys them")


run_test(body)
