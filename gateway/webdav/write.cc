// PUT, MKCOL and DELETE.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/conditions.h"
#include "gateway/webdav/media_types.h"
#include "gateway/webdav/properties.h"
#include "gateway/webdav/set_aside.h"
#include "gateway/webdav/stated_digests.h"
#include "gateway/webdav/unseen_edits.h"

namespace gabion::gateway::webdav {
namespace {

// macOS sends chunks, and their total in a header of its own. Some proxies then pass on an empty body.
Outcome<std::optional<std::uint64_t>> upload_length(const http::RequestHead& head) {
  const auto framed = head.chunked ? std::nullopt : std::optional(head.content_length.value_or(0));
  const std::string* text = head.find("x-expected-entity-length");
  if (text == nullptr) return framed;
  const auto expected = parse_u64(*text);
  if (!expected || (framed && framed != expected)) return bad_request("X-Expected-Entity-Length is not the length of the body.");
  return expected;
}

Outcome<files::NewFile> describe_upload(const Request& request) {
  const http::RequestHead& head = request.head;
  if (head.find("content-range")) return bad_request("PUT replaces a whole file, so Content-Range is not allowed.");
  if (const std::string_view coding = head.get("content-encoding");
      !coding.empty() && !equals_ignoring_case(coding, "identity")) {
    return Failure(kUnsupportedBody, "Content-Encoding is not supported.");
  }
  files::NewFile file;
  file.path = request.location.path;
  if (const std::string* text = head.find("x-oc-mtime")) {
    const auto nanos = objects::parse_unix_time(*text);
    if (!nanos) return bad_request("X-OC-Mtime must be a number of seconds since 1970.");
    file.options.attributes.mutable_entry()->set_mtime_ns(*nanos);
  }
  return file;
}

std::string uploaded_type(const http::RequestHead& head, const Resource& target) {
  // Office labels all its requests as text/xml. The label of another method is not about the file.
  const bool is_labelled = head.method == "PUT" && !head.get("user-agent").starts_with("Microsoft Office");
  const std::string_view label = is_labelled ? head.get("content-type") : "";
  return choose_media_type(target.at.path, label, target.entry ? content_type_of(target.entry->version()) : "");
}

// A write takes along the properties that the file had when the request began. A PROPPATCH may have come since.
task<void> keep_late_properties(const Service& service, const Request& request, const metadata::Version& written) {
  const auto file = objects::NodeRef::by_path(request.location.path);
  const objects::PageQuery newest("", 2);
  const auto page = co_await service.layer.trees.history(request, file, newest);
  if (!page || page->entries.size() != 2 || page->entries[0].version().sequence() != written.sequence()) co_return;
  const StoredProperties latest = stored_properties(page->entries[1].version());
  if (latest.SerializeAsString() == stored_properties(written).SerializeAsString()) co_return;
  co_await save_properties(service, request, request.location.path, written, latest);
}

bool holds_lock_of(const Request& request, const Resource& target) {
  return std::ranges::any_of(target.locks.covering(target.at.path), [&](const Lock* lock) { return holds(request, *lock); });
}

// Explorer, Finder and davfs2 create a file empty, and send its content under a lock. `began` is the time of that request.
bool fills_placeholder(const Request& request, const Resource& target, const metadata::Version& written, WallMicros began) {
  const metadata::Version& old = target.entry->version();
  const bool is_bare = old.size() == 0 && old.user_metadata().empty() && old.tags().empty();
  const WallMicros age = std::max<WallMicros>(began, old.modified_us()) - std::min<WallMicros>(began, old.modified_us());
  return is_bare && old.writer() == written.writer() && age <= kLockSecondsMax * 1'000'000 && holds_lock_of(request, target);
}

Effect effect_of_put(const Resource& target) { return target.entry ? Effect::change : Effect::create; }

// The file may have been locked while the body arrived, however short that was.
task<Outcome<ByteView>> read_upload(const Service& service, Request& request, const objects::ByteSource& content,
                                    Resource& target, StatedDigests& digests) {
  CO_TRY(const ByteView piece, co_await content());
  digests.update(piece);
  if (piece.empty()) {
    CO_CHECK(digests.finish());
    CO_TRY(target.locks, co_await service.locks.read(request));
    CO_CHECK(check_locks(request, target, effect_of_put(target)));
  }
  co_return piece;
}

}  // namespace

task<Outcome<bool>> write_file(const Service& service, Request& request, const objects::ByteSource& content,
                               std::optional<std::uint64_t> length) {
  CO_TRY(files::NewFile file, describe_upload(request));
  file.length = length;
  CO_TRY(Resource target, co_await look_up(service, request, request.location));
  const bool names_folder = target.entry ? target.is_folder() : request.head.path().ends_with('/');
  if (names_folder) co_return not_allowed(request, "PUT cannot write a folder.");
  file.options.attributes.set_content_type(uploaded_type(request.head, target));
  metadata::Preconditions& conditions = file.options.conditions.emplace();
  CO_TRY(*conditions.mutable_if_parent(), co_await find_parent(service, target));
  CO_CHECK(co_await check_conditions(service, request, target));
  if (target.entry && request.must_be_new) co_return Failure(s3::kPreconditionFailed, "A file of this name exists.");
  CO_CHECK(check_locks(request, target, effect_of_put(target)));
  // Locks are checked before the commit, and another client can save the file in between.
  conditions.set_if_sequence(target.entry ? target.entry->state().revision() : 0);
  if (target.entry) {
    set_stored_properties(file.options.attributes, stored_properties(target.entry->version()));
  } else if (request.must_be_new || request.head.find("if-none-match")) {
    conditions.set_if_none_match_any(true);
  }
  file.options.encryption = inherited_key(service, target);
  const WallMicros began = service.layer.clock().wall();
  StatedDigests digests;
  for (const http::Header& header : request.head.headers) CO_CHECK(digests.read(header.name, header.value));
  CO_CHECK(co_await keep_unseen_edit(service, request, target));
  objects::ByteSource source = [&] { return read_upload(service, request, content, target, digests); };
  co_await bring_back(service, target, conditions);
  const bool must_be_new = conditions.if_none_match_any();
  const auto version = co_await files::store_file(service.layer, request, std::move(source), std::move(file));
  if (!version && must_be_new && version.error().code == &objects::kNameTaken) co_return Failure(s3::kPreconditionFailed);
  if (!version && version.error().code == &objects::kStaleRevision) {
    co_return Failure(objects::kStaleRevision, "Another request changed the file during the upload, so it was not replaced.");
  }
  CO_CHECK(version);
  // The file is stored, whether or not these steps succeed.
  co_await note_seen(service, request, target, version->entry().content());
  if (target.entry) co_await keep_late_properties(service, request, *version);
  if (target.entry && fills_placeholder(request, target, *version, began)) {
    co_await service.layer.trees.erase_redundant_version(request, target.at.path, target.entry->version());
  }
  request.exchange.set_header("ETag", fmt::format("\"{}\"", objects::etag_text(*version)));
  request.announce(*version);
  if (request.head.find("x-oc-mtime")) request.exchange.set_header("X-OC-Mtime", "accepted");
  co_return target.entry.has_value();
}

task<Outcome<>> put(const Service& service, Request& request) {
  CO_TRY(const auto length, upload_length(request.head));
  const objects::ByteSource body = [&request] { return request.read_piece(); };
  CO_TRY(const bool replaced, co_await write_file(service, request, body, length));
  co_return co_await request.respond_empty(replaced ? 204 : 201);
}

task<Outcome<>> make_collection(const Service& service, Request& request) {
  constexpr std::string_view kExists = "A file or folder of this name exists.";
  CO_TRY(const ByteView body, co_await request.read_piece());
  if (!body.empty()) co_return Failure(kUnsupportedBody, "MKCOL takes no body.");
  CO_TRY(const Resource target, co_await look_up(service, request, request.location));
  if (target.entry) co_return not_allowed(request, kExists);
  CO_TRY(std::string parent, co_await find_parent(service, target));
  CO_CHECK(co_await check_conditions(service, request, target));
  CO_CHECK(check_locks(request, target, Effect::create));
  const std::string key = target.key_for(true);
  const auto made = co_await files::make_folder(service.layer, request, key, {}, std::move(parent));
  if (!made) co_return made.error().code == &objects::kNameTaken ? not_allowed(request, kExists) : made.error();
  request.announce(*made);
  co_return co_await request.respond_empty(201);
}

task<Outcome<>> delete_resource(const Service& service, Request& request) {
  CO_TRY(const Depth depth, parse_depth(request.head.get("depth")));
  CO_TRY(Running::Claim claim, service.running.claim(request));
  CO_TRY(const Resource target, co_await look_up(service, request, request.location));
  if (!target.entry) co_return Failure(kNotFound);
  if (target.at.path.empty()) co_return Failure(kForbidden, "WebDAV cannot delete a disk.");
  if (target.is_folder() && depth != Depth::infinity) co_return bad_request("DELETE of a folder needs Depth: infinity.");
  CO_CHECK(co_await check_conditions(service, request, target));
  CO_CHECK(check_locks(request, target, Effect::remove));
  CO_CHECK(co_await keep_unseen_edit(service, request, target));
  files::DeleteOptions how;
  how.recursive = true;
  how.if_revision = checked_revision(request, target);
  CO_CHECK(co_await files::remove(service.layer, request, *target.entry, how));
  service.set_aside.note_deletion(target, service.layer.clock().now());
  co_await drop_locks(service, target, true);
  claim.reset();
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::webdav
