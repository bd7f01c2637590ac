// DeleteObjects: https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObjects.html
#include <algorithm>

#include "gateway/aws/xml.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/names.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/second_factor.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kDeletionBytesMax = 2 * MiB;

// What became of each key, in the order of the request.
struct Deletion {
  explicit Deletion(KeyToDelete k) : key(std::move(k)) {}
  KeyToDelete key;
  std::optional<S3Error> error;
  std::optional<std::string> marker;  // the id of the delete marker that was made, or that is gone
};

std::optional<S3Error> check(const Request& request, const KeyToDelete& key) {
  if (auto valid = check_key(key.key); !valid) return valid.error();
  if (!key.version_id) return std::nullopt;
  const auto id = parse_version_text(request.version_ids, *key.version_id);
  const bool possible = id && (id->empty() || keeps_versions(request.bucket.record));
  return possible ? std::nullopt : std::optional(S3Error(kNoSuchVersion));
}

metadata::DeleteObject to_command(const Service& service, const Request& request, const KeyToDelete& key) {
  metadata::DeleteObject out;
  out.set_bucket(request.bucket.record.id());
  out.set_key(key.key);
  out.set_versioning(request.bucket.record.versioning());
  if (key.version_id) {
    out.set_version_id(*parse_version_text(request.version_ids, *key.version_id));
    out.set_bypass_governance(bypasses_governance(service, request, key.key));
  }
  if (key.etag) {
    EtagList list = EtagList::parse(*key.etag);
    if (!list.any && list.tags.empty()) list.tags.emplace_back();  // a condition that nothing meets
    out.mutable_conditions()->set_if_match_any(list.any);
    for (const auto& tag : list.tags) out.mutable_conditions()->add_if_match(tag);
  }
  if (key.size) out.set_if_size(*key.size);
  if (key.modified) out.set_if_modified_us(*key.modified);
  return out;
}

std::string to_xml(const Request& request, const std::vector<Deletion>& deletions, bool quiet) {
  XmlWriter xml("DeleteResult", XmlWriter::Namespace::s3, 256 + deletions.size() * 128);
  for (const Deletion& deletion : deletions) {
    if (!deletion.error && quiet) continue;
    xml.open(deletion.error ? "Error" : "Deleted");
    xml.text("Key", deletion.key.key);
    if (deletion.key.version_id) xml.text("VersionId", *deletion.key.version_id);
    if (deletion.marker) {
      xml.boolean("DeleteMarker", true);
      xml.text("DeleteMarkerVersionId", version_text(request.version_ids, *deletion.marker));
    }
    if (deletion.error) {
      xml.text("Code", deletion.error->code->name);
      xml.text("Message", deletion.error->message);
    }
    xml.close(deletion.error ? "Error" : "Deleted");
  }
  return std::move(xml).finish();
}

// One command for all keys; refusals are per key.
task<S3Result<>> commit_all(const Service& service, const Request& request, std::vector<Deletion>& deletions) {
  metadata::Command command;
  auto& all = *command.mutable_delete_objects();
  std::vector<Deletion*> sent;
  for (Deletion& deletion : deletions) {
    if (deletion.error) continue;
    *all.add_objects() = to_command(service, request, deletion.key);
    sent.push_back(&deletion);
  }
  if (sent.empty()) co_return S3Result<>();
  set_origin(request, metadata::CAUSE_PLAIN, command);
  CO_TRY(const auto result, co_await commit(service, request, std::move(command)));
  for (int i = 0; i < result.each_size() && static_cast<std::size_t>(i) < sent.size(); ++i) {
    const auto& each = result.each(i);
    Deletion& deletion = *sent[static_cast<std::size_t>(i)];
    if (each.outcome() != metadata::APPLIED && each.outcome() != metadata::NO_SUCH_KEY) {
      deletion.error = refusal(request, each);
    } else if (each.version().delete_marker()) {
      deletion.marker = each.version().version_id();
    }
  }
  co_return S3Result<>();
}

task<S3Result<DeleteBody>> read_keys(Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  if (!payload->has_client_checksum()) {
    co_return S3Error(kInvalidRequest, "Missing required header for this request: Content-MD5 OR x-amz-checksum-*");
  }
  CO_TRY(auto body, co_await payload->read_all(kDeletionBytesMax));
  co_return parse_delete(std::move(body));
}

// Those that the sender may not delete have an error, as have those that name nothing.
task<std::vector<Deletion>> admit_keys(const Service& service, const Request& request, std::vector<KeyToDelete> keys) {
  std::vector<Deletion> out;
  out.reserve(keys.size());
  for (KeyToDelete& key : keys) {
    const std::string_view action = key.version_id ? "s3:DeleteObjectVersion" : "s3:DeleteObject";
    const StatedFact named(request, "s3:versionid", key.version_id);
    auto allowed = authorize(service, request, request.bucket, action, key.key);
    if (request.existing_tags.asked) {
      auto version = key.version_id ? parse_version_text(request.version_ids, *key.version_id) : std::nullopt;
      allowed = co_await authorize_with_tags(service, request, request.bucket, {action}, key.key, std::move(version));
    }
    Deletion& deletion = out.emplace_back(std::move(key));
    deletion.error = allowed ? check(request, deletion.key) : std::optional(allowed.error());
  }
  co_return out;
}

}  // namespace

task<S3Result<>> delete_objects(const Service& service, Request& request) {
  auto wanted = co_await read_keys(request);
  std::vector<Deletion> deletions;
  if (wanted) deletions = co_await admit_keys(service, request, std::move(wanted->keys));
  // Whoever may delete nothing in another tenant's bucket does not even learn that it exists.
  const auto is_denied = [](const Deletion& deletion) { return deletion.error && deletion.error->code == &kAccessDenied; };
  if (!is_own(request, request.bucket.record) && std::all_of(deletions.begin(), deletions.end(), is_denied)) {
    co_return S3Error(kAccessDenied);
  }
  if (!wanted) co_return wanted.error();
  const auto is_for_good = [](const Deletion& deletion) { return deletion.key.version_id.has_value(); };
  const bool for_good = std::any_of(deletions.begin(), deletions.end(), is_for_good);
  if (for_good && request.bucket.record.mfa_delete()) CO_CHECK(co_await check_second_factor(service, request));
  CO_CHECK(co_await commit_all(service, request, deletions));
  for (const Deletion& each : deletions) {
    request.items.push_back({each.key.key, each.error ? each.error->code->name : std::string_view()});
  }
  co_return co_await respond_xml(request, to_xml(request, deletions, wanted->quiet));
}

}  // namespace gabion::gateway::s3
