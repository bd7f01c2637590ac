#include "gateway/objects/disks/rules.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {

Outcome<> fill_disk_entry(std::string_view path, const metadata::Version& attributes, const WriteOptions& options,
                          metadata::Version& out) {
  constexpr std::uint32_t kPermissionBits = 0777;
  TRY_OK(check_path(path));
  // The trash could not bring back their targets, and a share link would reach beyond its folder.
  if (attributes.has_link()) return Failure(kNotOnDisks, "A disk cannot have Swift's symlinks or large objects.");
  if (options.appendable) return Failure(kNotOnDisks, "Files of a disk cannot be appended to.");
  const metadata::DiskEntry& sent = options.attributes.entry();
  metadata::DiskEntry& entry = *out.mutable_entry();
  entry.set_node(sent.node());
  entry.set_deletion(sent.deletion());
  entry.set_mode(sent.mode() & kPermissionBits);
  if (const auto mtime = sent.has_mtime_ns() ? sent.mtime_ns() : mtime_in(attributes.user_metadata())) entry.set_mtime_ns(*mtime);
  return {};
}

Outcome<> prepare_folder(const Backend& backend, const Call& call, const std::string& path, const Body& body,
                         metadata::PutObject& put) {
  if (body.length().value_or(0) != 0) return Failure(kInvalidName, "A name that ends with '/' is a folder, and has no content.");
  put.set_new_folder(!put.version().entry().node().empty() && authorize_setting_aside(backend, call, path));
  return {};
}

Outcome<> authorize_history_move(const Backend& backend, const Call& call, const std::string& from, const std::string& to) {
  for (const std::string_view action : {"s3:GetObjectVersion", "s3:DeleteObjectVersion"}) {
    if (!from.ends_with('/')) {
      if (authorize(backend, call, call.bucket, action, to)) TRY_OK(authorize(backend, call, call.bucket, action, from));
    } else if (may_be_allowed_below(backend, call, action, to)) {
      TRY_OK(authorize_below(backend, call, call.bucket, action, from));
    }
  }
  return {};
}

Outcome<> authorize_setting_aside(const Backend& backend, const Call& call, const std::string& folder) {
  return authorize_history_move(backend, call, folder, std::string(folder_of(folder)));
}

std::string stored_token(const Call& call, std::string_view token) {
  constexpr std::size_t kStoredTokenBytes = 16;
  const std::string_view caller = call.identity ? std::string_view(call.identity->id) : std::string_view();
  return sha256(as_bytes(fmt::format("{}\n{}\n{}", call.bucket.record.id(), caller, token))).substr(0, kStoredTokenBytes);
}

void add_token(const Call& call, metadata::Command& command) {
  if (command.has_put_object() || command.has_complete_upload() || command.has_move_node() || command.has_delete_object()) {
    command.set_token(stored_token(call, call.token));
  }
}

task<Outcome<std::optional<metadata::Version>>> find_token(const Backend& backend, const Call& call, std::string_view token) {
  std::optional<metadata::Version> out;
  if (token.empty()) co_return out;
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_RESULT);
  request.set_text(stored_token(call, token));
  const auto page = co_await backend.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
  if (page) out = page->result().version();
  co_return out;
}

Failure disk_refusal(const metadata::CommandResult& result) {
  switch (result.outcome()) {
    case metadata::NAME_TAKEN: {
      const std::string& path = result.detail();
      return {kNameTaken, fmt::format("The {} '{}' has this name.", path.ends_with('/') ? "folder" : "file", path)};
    }
    case metadata::NODE_MISMATCH:
      if (result.detail() == "revision") return kStaleRevision;
      if (result.detail() == "share") return kShareMoved;
      if (result.detail() == "parent") return kParentMoved;
      return result.detail() == "taken" ? kNodeIdTaken : kNodeMoved;
    case metadata::FOLDER_NOT_EMPTY: return kFolderNotEmpty;
    case metadata::PATH_TOO_LONG: return kPathTooLong;
    case metadata::REPEATED: return kRepeated;
    default: return s3::kInternalError;
  }
}

metadata::TreeRequest tree_request(const KnownBucket& disk, metadata::TreeRead read) {
  metadata::TreeRequest request;
  request.set_bucket(disk.record.id());
  if (disk.share) request.set_within(disk.share->node);
  request.set_read(read);
  return request;
}

Outcome<> require_whole_disk(const Backend& backend, const Call& call, std::string_view action) {
  const StatedFact prefix(call, "s3:prefix", std::nullopt);
  const StatedFact delimiter(call, "s3:delimiter", std::nullopt);
  return require_of_bucket(backend, call, action);
}

}  // namespace gabion::gateway::objects
