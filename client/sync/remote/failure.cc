#include "client/sync/remote/failure.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/sync/feed.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

struct Meaning {
  std::string_view code;
  Errc kind;
  std::string_view message = {};  // empty: the server's
};

constexpr std::string_view kDiskGone = "The disk or shared folder does not exist on the server, or is no longer shared with you.";
constexpr std::string_view kServerTooOld = "gabion-sync needs a Gabion server of release 0.6.0 or later. Upgrade the server.";
constexpr std::string_view kTemporaryKey = "The temporary credentials have expired or are not valid.";
constexpr std::string_view kNodeGone = "The file or folder does not exist on the server.";

constexpr Meaning kMeanings[] = {
    {"InvalidAccessKeyId", Errc::denied, "The server does not accept the access key. If it was revoked, run gabion-sync login."},
    {"SignatureDoesNotMatch", Errc::denied,
     "The server does not accept the signature. The secret key is wrong, or a reverse proxy changes the Host header or the "
     "path."},
    {"ExpiredToken", Errc::denied, kTemporaryKey},
    {"InvalidToken", Errc::denied, kTemporaryKey},
    {"RequestTimeTooSkewed", Errc::unavailable, "The clocks of this computer and the server differ too much. Correct the time."},
    {"NoSuchDisk", Errc::not_found, kDiskGone},
    {"NoSuchBucket", Errc::not_found, kDiskGone},
    {"NoSuchDevice", Errc::not_found, "The access key is not that of a device."},
    {"NoSuchRoute", Errc::unavailable, kServerTooOld},
    {"InvalidBucketName", Errc::unavailable, kServerTooOld},
    {"QuotaExceeded", Errc::exhausted,
     "The quota on the server has too little room for this file. A changed file needs room for a whole new version. Free some "
     "space in the web application, under My account, Storage; or ask for a larger quota."},
    {"AccountReadOnly", Errc::exhausted, "The account is read-only."},
    {kSuspendedAccount, Errc::unavailable,
     "The account is suspended. Contact the operator of the service. Syncing continues when the account is active again."},
    {"NoSuchKey", Errc::conflict, kNodeGone},
    {"NoSuchVersion", Errc::conflict, "This version of the file does not exist on the server."},
    {"BadDigest", Errc::conflict, "The file changed while it was being uploaded."},
    {"PreconditionFailed", Errc::conflict, "Another file or folder has this name."},
    {"RestoreInProgress", Errc::unavailable},
    {"Rehearsal", Errc::invalid},
    {"FileLocked", Errc::invalid},
    {"StaleRevision", Errc::conflict},
    {"ForeignCursor", Errc::conflict},
    {"NameTaken", Errc::conflict},
    {"NodeMoved", Errc::conflict},
    {"ParentMoved", Errc::conflict},
    {"NodeIdTaken", Errc::conflict},
    {"FolderNotEmpty", Errc::conflict},
    {"MoveIntoItself", Errc::conflict},
    {"Repeated", Errc::conflict},
    {"ConditionalRequestConflict", Errc::conflict},
    {"NoSuchUpload", Errc::conflict},
    {"InvalidPart", Errc::conflict},
};

bool is_transient_status(int status) {
  return status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504);
}

Failure describe_refusal(const Refusal& refusal, Access access) {
  std::string said = printable(refusal.message.empty() ? refusal.code : refusal.message);
  if (!said.ends_with('.')) said.push_back('.');
  const auto* const known = std::ranges::find(kMeanings, refusal.code, &Meaning::code);
  if (known != std::end(kMeanings)) return {known->kind, known->message.empty() ? said : std::string(known->message)};
  if (is_transient_status(refusal.status) || refusal.code == "RequestTimeout" || refusal.code == "IncompleteBody") {
    return transient("The server is busy or has a problem: " + said);
  }
  if (refusal.status != 403) return {Errc::invalid, "The server refused the request: " + said};
  if (access == Access::none || refusal.code != "AccessDenied") return {Errc::denied, said};
  const std::string_view cause = access == Access::read
                                     ? "You may not read this: the disk is not shared with you, or a policy forbids it."
                                     : "You may not change this: the disk is read-only for you, or a policy forbids it.";
  // IAM's wording, with its ARNs and actions, is for operators.
  const bool adds_nothing = said == "Access Denied." || said.find("arn:") != std::string::npos;
  return {Errc::denied, adds_nothing ? std::string(cause) : fmt::format("{} The server says: {}", cause, said)};
}

}  // namespace

Failure explain(const Refusal& refusal, Access access) {
  Failure failure = describe_refusal(refusal, access);
  failure.reason = refusal.code;
  failure.is_forbidden = access == Access::write && refusal.code == "AccessDenied";
  // As in an outage, the refusal says nothing about a file. A sign-in is not repeated, as its one-time code is used up.
  if (refusal.code == kSuspendedAccount) failure.is_transient = access != Access::none;
  return failure;
}

Failure explain_foreign(std::string_view origin, int status, std::string_view location) {
  if (status == 413) {
    return {Errc::too_large,
            "A proxy in front of the server refuses uploads of this size (HTTP 413). It must allow 65 MiB; "
            "nginx calls this setting client_max_body_size."};
  }
  if (status == 407) return {Errc::unavailable, "The proxy asks for a password. Give it as http://USER:PASSWORD@HOST:PORT."};
  if (is_transient_status(status)) return transient(fmt::format("A proxy cannot reach {} (HTTP {}).", origin, status));
  constexpr std::string_view kPortal = "If this network has a sign-in page, open it in a browser.";
  if (status / 100 == 3 && !location.empty()) {
    return {Errc::unavailable,
            fmt::format("{} redirects to {}. {} Otherwise correct the server's address.", origin, printable(location), kPortal)};
  }
  return {Errc::unavailable, fmt::format("The answer from {} (HTTP {}) is not that of Gabion's disk API. {} Otherwise check that "
                                         "the address has the server's S3 port, and https:// if it uses TLS. To change it, run "
                                         "gabion-sync login and then gabion-sync add with the new address.",
                                         origin, status, kPortal)};
}

Failure transient(std::string message) {
  Failure failure(Errc::unavailable, std::move(message));
  failure.is_transient = true;
  return failure;
}

Failure malformed_response() { return {Errc::unavailable, "The server's response is malformed."}; }

Failure interrupted() { return {Errc::cancelled, "The transfer was interrupted."}; }

Failure file_changed() { return {Errc::conflict, "The file changed while it was being read."}; }

std::string printable(std::string_view text) {
  constexpr std::size_t kBytesMax = 300;
  std::string out;
  while (!text.empty()) {
    const auto lead = static_cast<unsigned char>(text.front());
    const std::string_view character = text.substr(0, lead < 0xC0 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4);
    if (out.size() + character.size() > kBytesMax) break;
    const bool is_valid = is_valid_utf8(character);
    const bool is_control = lead < ' ' || lead == 0x7F || (character >= "\xC2\x80" && character <= "\xC2\x9F");
    out.append(is_valid && !is_control ? character : "?");
    text.remove_prefix(is_valid ? character.size() : 1);
  }
  return out;
}

}  // namespace gabion::sync::remote
