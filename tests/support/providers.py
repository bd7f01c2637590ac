"""Mocks of S3 providers, as rules for a Meddler in front of a Gabion.

They are written from documentation and public bug reports. None was compared with the real service.
A difference is a function of a request. It returns (status, headers, body), or None to leave the request to the next one.
"""

import itertools
import re
import urllib.parse
from dataclasses import dataclass

from s3 import sign
from server import ROOT


def query_of(exchange):
    return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(exchange.target).query, keep_blank_values=True))


def key_of(exchange):
    return urllib.parse.urlsplit(exchange.target).path[1:].partition("/")[2]


def header_names(exchange, prefix):
    return [name for name in exchange.headers if name.startswith(prefix)]


def error(status, code, more=""):
    return status, {}, f"<Error><Code>{code}</Code><Message>From a mock.</Message>{more}</Error>".encode()


def sign_again(exchange):
    """For the Gabion behind the proxy, which has its own region and must not recognize a replica."""
    exchange.region = exchange.headers["authorization"].split("/")[2]
    dropped = ("x-gabion-", "authorization", "expect")
    exchange.headers = {name.lower(): value for name, value in exchange.headers.items() if not name.lower().startswith(dropped)}
    path, query = urllib.parse.urlsplit(exchange.target).path, list(query_of(exchange).items())
    sign(ROOT, exchange.command, path, query, exchange.headers, "UNSIGNED-PAYLOAD")


def as_rule(*differences, hidden_headers=()):
    """A Meddler's rule. Gabion's own headers are removed in both directions."""

    def serve(exchange):
        sign_again(exchange)
        responses = (difference(exchange) for difference in differences)
        status, headers, body = next(filter(None, responses), None) or exchange.fetch()
        hidden = ("x-gabion-", "server", *hidden_headers)
        exchange.respond(status, {name: value for name, value in headers.items() if not name.lower().startswith(hidden)}, body)

    return serve


def rejects_parameters(response, *names):
    return lambda exchange: response if query_of(exchange).keys() & names else None


def rejects_headers(response, *prefixes):
    return lambda exchange: response if header_names(exchange, prefixes) else None


def once(response, condition):
    matches = itertools.count()
    return lambda exchange: response if condition(exchange) and next(matches) == 0 else None


def every_tenth(*responses):
    """Starts with the first request."""
    numbers, cycle = itertools.count(), itertools.cycle(responses)
    return lambda _: next(cycle) if next(numbers) % 10 == 0 else None


def in_region(region):
    def difference(exchange):
        if exchange.region == region:
            return None
        status, _, body = error(400, "AuthorizationHeaderMalformed", f"<Region>{region}</Region>")
        return status, {"x-amz-bucket-region": region}, body

    return difference


def is_completion(exchange):
    return exchange.command == "POST" and "uploadId" in query_of(exchange)


def lock_needs_digest(exchange):
    locks = "retention" in query_of(exchange) or header_names(exchange, "x-amz-object-lock-")
    has_digest = header_names(exchange, ("content-md5", "x-amz-checksum-"))
    return error(400, "InvalidRequest") if exchange.command == "PUT" and locks and not has_digest else None


def missing_key_is_denied(exchange):
    if exchange.command not in ("GET", "HEAD") or not key_of(exchange):
        return None
    response = exchange.fetch()
    return error(403, "AccessDenied") if response[0] == 404 else response


def tags_are_read_only(exchange):
    return NOT_IMPLEMENTED if exchange.command != "GET" and "tagging" in query_of(exchange) else None


def one_checksum_only(exchange):
    digests = [name for name in header_names(exchange, ("content-md5", "x-amz-checksum-")) if name != "x-amz-checksum-type"]
    return error(400, "InvalidRequest") if exchange.command == "PUT" and len(digests) > 1 else None


def equal_parts_only():
    uploads = {}

    def difference(exchange):
        query = query_of(exchange)
        if exchange.command == "PUT" and "uploadId" in query:
            uploads.setdefault(query["uploadId"], {})[int(query["partNumber"])] = len(exchange.body)
        if not is_completion(exchange):
            return None
        sizes = [size for _, size in sorted(uploads[query["uploadId"]].items())]
        return error(400, "InvalidPart") if len(set(sizes[:-1])) > 1 else None

    return difference


def lists_generations(exchange):
    if "versions" not in query_of(exchange):
        return None
    status, headers, body = exchange.fetch()
    if status == 200:
        body = re.sub(rb"<DeleteMarker>.*?</DeleteMarker>", b"", body)
        body = body.replace(b"ListVersionsResult", b"ListBucketResult").replace(b"VersionId", b"Generation")
    return status, headers, body


@dataclass
class Provider:
    name: str
    rule: object
    versioned: bool = True  # whether the test's buckets there keep versions
    lists_versions: bool = True
    locks: bool = True
    rejected_keys: tuple = ()  # the objects of the test that it cannot store as they are


NOT_IMPLEMENTED = error(501, "NotImplemented")
INVALID_ARGUMENT = error(400, "InvalidArgument")
WASABI_RATE_LIMIT = error(400, "RequestRateLimitExceeded")
THROTTLED = (error(503, "SlowDown"), (429, {}, b""), (503, {}, b"<html>busy</html>"), error(429, "TooManyRequests"))


def aws():
    late_error = once(error(200, "InternalError"), lambda exchange: is_completion(exchange) and key_of(exchange) == "parts")
    return Provider("aws", as_rule(in_region("eu-west-3"), lock_needs_digest, late_error))


def b2():
    rule = as_rule(rejects_headers(INVALID_ARGUMENT, "x-amz-tagging"), tags_are_read_only, hidden_headers=("x-amz-tagging-count",))
    return Provider("b2", rule, rejected_keys=("tagged",))


def r2():
    missing = ("versions", "tagging", "acl", "policy", "object-lock", "retention", "legal-hold", "website", "logging",
               "notification", "replication", "ownershipControls", "publicAccessBlock")  # fmt: skip
    rule = as_rule(
        rejects_parameters(NOT_IMPLEMENTED, *missing),
        rejects_headers(NOT_IMPLEMENTED, "x-amz-tagging", "x-amz-object-lock-"),
        one_checksum_only,
        equal_parts_only(),
        hidden_headers=("x-amz-tagging-count",),
    )
    return Provider("r2", rule, versioned=False, lists_versions=False, locks=False, rejected_keys=("tagged", "uneven"))


def wasabi():
    return Provider("wasabi", as_rule(once(error(503, "Unavailable"), lambda exchange: exchange.command == "PUT")))


def gcs(versioned):
    rule = as_rule(
        lists_generations,
        rejects_parameters(INVALID_ARGUMENT, "object-lock", "legal-hold"),
        hidden_headers=("x-amz-version-id", "x-amz-delete-marker"),
    )
    return Provider("gcs-versioned" if versioned else "gcs", rule, versioned=versioned, lists_versions=False, locks=False)
