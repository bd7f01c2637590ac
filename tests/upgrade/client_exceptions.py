"""Every change that released_clients.py makes to the client scripts of a release. Files are relative to tests/compat.

A patch in DELIBERATE or BREAKS replaces one assertion by an assertion of the present behaviour, which the release's behaviour
must not satisfy. So the rest of the script runs, and the patch fails once it no longer applies. Never just remove an assertion.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Patch:
    versions: tuple
    file: str
    reason: str
    old: str  # occurs exactly once
    new: str


@dataclass(frozen=True)
class FixedFile:
    version: str
    file: str
    taken_from: str
    reason: str


# A later release changed this on purpose, and no working program is harmed.
DELIBERATE = (
    Patch(
        ("0.1.0", "0.2.0", "0.3.0"),
        "plain_http.py",
        "since 0.4.0, a count of versions needs no Filter, as in MinIO",
        '"InvalidRequest", "no filter"',
        '"", "no filter"',
    ),
    Patch(("0.2.0", "0.3.0"), "mc.py", "since 0.4.0, this rule works", 'mc.refused("ExpiredObjectAllVersions", ', "mc("),
    Patch(("0.2.0", "0.3.0"), "mc.py", "since 0.4.0, mc admin works", 'mc.refused("gabion admin", ', "mc("),
    Patch(
        ("0.1.0",),
        "boto3_reports.py",
        "since 0.2.0, the permission to deliver access logs may be granted after PutBucketLogging",
        """        check(False, "a log needs a bucket that takes it")
    except ClientError as error:
        check_equal(error.response["Error"]["Code"], "InvalidTargetBucketForLogging", "a bucket that takes no logs")
""",
        """        s3.put_bucket_logging(Bucket="data", BucketLoggingStatus={})
    except ClientError as error:
        check(False, f"the exception in client_exceptions.py no longer applies: {error}")
""",
    ),
)

# A client that worked with the release no longer does. Each entry is a defect of the server, and names its issue.
BREAKS: tuple = ()

# Defects of the scripts, which also fail against their own release, by chance or on some machines. No claim is weakened.
SCRIPT_FIXES = (
    Patch(
        ("0.1.0",),
        "boto3_reports.py",
        "two requests may be in different log objects, so each needs a wait",
        'check(operation in found, f"{operation} is logged")',
        'wait_until(lambda: operation in operations(), PATIENCE, f"{operation} is logged", step=0.2)',
    ),
    Patch(
        ("0.5.0",),
        "botocore_model.py",
        "a request is counted after its response, but before the next request on its connection",
        """        text = self.server.admin("/metrics")[2].decode()
""",
        """        self.s3.send("GET", "/health/live", {"host": "127.0.0.1"})
        text = self.server.admin("/metrics")[2].decode().replace('operation="other"', "")
""",
    ),
)
FIXED_FILES = (
    FixedFile("0.1.0", "restic.py", "0.2.0", "restic 0.17 has another exit code for a missing repository"),
    FixedFile("0.1.0", "openid/provider.mjs", "0.2.0", "fetch() of Debian 12's Node.js cannot list cookies"),
    FixedFile("0.2.0", "tables/use_deltalake.py", "0.3.0", "the libraries can abort while the interpreter shuts down"),
    FixedFile("0.2.0", "terraform.py", "0.3.0", "a slow command outlasts the idle timeout of the script's connection"),
)
