// Translates reads by key and commands between the paths of a share and those of its disk.
#include <algorithm>

#include "common/async.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kShareReadAttempts = 8;

// A read by path counts only if the share was at that path all the time: otherwise it may be of another folder.
template <class T, class Read>
task<Result<T>> read_while_placed(const Backend& backend, const Call& call, const KnownBucket& bucket, Read read) {
  for (int attempt = 0; attempt < kShareReadAttempts; ++attempt) {
    const auto share = bucket.share;
    Result<T> result = co_await read(*share);
    CO_TRY(const bool has_moved, co_await relocate_share(backend, call, bucket));
    if (!has_moved && bucket.share == share) co_return result;
  }
  co_return Error(Errc::unavailable, "a shared folder keeps moving");
}

bool is_in_share(const SharePlace& share, std::string_view key) { return share.is_file ? key == share.title : !key.empty(); }

// Returns false if nothing can match. The marker also skips the root's own row.
template <class Request>
bool widen_listing(const SharePlace& share, Request& request, std::string& marker) {
  if (share.is_file) {
    if (!share.title.starts_with(request.prefix) || marker >= share.title) return false;
    request.prefix = share.title;
    request.before = share.title + '\x01';
    marker.clear();
  }
  request.prefix.insert(0, share.root);
  if (!marker.empty()) marker.insert(0, share.root);
  if (marker.empty() && request.prefix == share.root) marker = share.root;
  if (!request.before.empty()) request.before.insert(0, share.root);
  return true;
}

void strip_root(const SharePlace& share, std::string& key) {
  key.erase(0, key.starts_with(share.root) ? share.root.size() : key.size());
}

Outcome<> widen_key(const SharePlace& share, std::string& key) {
  if (!is_in_share(share, key)) return Failure(s3::kAccessDenied);
  key.insert(0, share.root);
  return key.size() <= kKeyBytesMax ? Outcome<>() : Failure(kPathTooLong);
}

void widen_parent(const SharePlace& share, metadata::Preconditions& conditions) {
  if (conditions.has_if_parent() && conditions.if_parent().empty()) conditions.set_if_parent(share.root_node);
}

template <class Operation>
Outcome<> widen_conditional(const SharePlace& share, Operation& operation) {
  if (operation.has_conditions()) widen_parent(share, *operation.mutable_conditions());
  return widen_key(share, *operation.mutable_key());
}

// Asks the metadata, which knows when each row came into the share. `version`: the id of a noncurrent one; empty: the first row.
task<Result<bool>> is_shared_history(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string path,
                                     std::string version) {
  metadata::TreeRequest request = tree_request(bucket, metadata::TREE_HISTORY);
  request.set_path(path);
  request.set_since(history_start(call, bucket));
  request.set_limit(1);
  if (!version.empty()) {
    const auto sequence = parse_revision(call.version_ids, version_text(call.version_ids, version));
    if (!sequence) co_return false;
    request.mutable_after()->set_number(*sequence + 1);
  }
  const auto page = co_await backend.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return page.error();
  if (!page || page->subject().path() != path) co_return false;
  co_return version.empty() || (!page->entries().empty() && page->entries(0).version().version_id() == version);
}

task<Result<bool>> is_shared_version(const Backend& backend, const Call& call, const metadata::ListedVersion& version) {
  if (version.current && !version.delete_marker) co_return true;
  if ((version.delete_marker ? version.modified : version.superseded) <= history_start(call, call.bucket)) co_return false;
  std::string id = version.current ? std::string() : version.version_id;
  co_return co_await is_shared_history(backend, call, call.bucket, version.key, std::move(id));
}

// The markers of the next page then name the last entry that is left, or nothing.
task<Result<void>> drop_earlier_history(const Backend& backend, const Call& call, metadata::VersionPage& page) {
  constexpr std::size_t kReadsAtOnce = 64;
  auto listed = std::exchange(page.versions, {});
  for (std::size_t first = 0; first < listed.size(); first += kReadsAtOnce) {
    std::vector<task<Result<bool>>> reads;
    for (std::size_t i = first; i < std::min(listed.size(), first + kReadsAtOnce); ++i) {
      reads.push_back(is_shared_version(backend, call, listed[i]));
    }
    const auto answers = co_await gather(std::move(reads));
    for (std::size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) co_return answers[i].error();
      if (*answers[i]) page.versions.push_back(std::move(listed[first + i]));
    }
  }
  for (std::string& folder : std::exchange(page.common_prefixes, {})) {
    CO_TRY(const bool is_shared, co_await is_shared_history(backend, call, call.bucket, folder, std::string()));
    if (is_shared) page.common_prefixes.push_back(std::move(folder));
  }
  page.next_key_marker = page.common_prefixes.empty() ? std::string() : page.common_prefixes.back();
  page.next_version_marker.reset();
  if (!page.versions.empty() && page.versions.back().key > page.next_key_marker) {
    page.next_key_marker = page.versions.back().key;
    page.next_version_marker = page.versions.back().version_id;
  }
  co_return Result<void>();
}

}  // namespace

task<Result<metadata::Object>> read_in_share(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string key,
                                             VersionId version, With with) {
  const auto read = [&](const SharePlace& share) -> task<Result<metadata::Object>> {
    const std::string path = share.root + key;
    if (is_in_share(share, key) && path.size() <= kKeyBytesMax) {
      const metadata::BucketId disk = bucket.record.id();
      auto reading = version ? backend.metadata.version(call.context, disk, path, *version, with)
                             : backend.metadata.object(call.context, disk, path, with);
      auto found = co_await std::move(reading);
      if (!found) co_return found;
      const metadata::Version& row = found->version;
      const WallMicros ended = row.delete_marker() ? row.modified_us() : row.entry().superseded_us();
      const bool is_other_file = share.is_file && row.entry().node() != share.node;
      if (!is_other_file && ended == 0) co_return found;
      if (!is_other_file && ended > history_start(call, bucket)) {
        std::string id = row.entry().superseded_us() == 0 ? std::string() : row.version_id();
        CO_TRY(const bool is_shared, co_await is_shared_history(backend, call, bucket, key, std::move(id)));
        if (is_shared) co_return found;
      }
    }
    co_return Error(Errc::not_found, "no such file");
  };
  co_return co_await read_while_placed<metadata::Object>(backend, call, bucket, read);
}

task<Result<metadata::ObjectPage>> list_in_share(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                                 metadata::ListRequest request) {
  const auto read = [&](const SharePlace& share) -> task<Result<metadata::ObjectPage>> {
    metadata::ListRequest whole = request;
    if (!widen_listing(share, whole, whole.after)) co_return metadata::ObjectPage();
    CO_TRY(auto page, co_await backend.metadata.list_objects(call.context, std::move(whole)));
    for (metadata::ListedObject& object : page.objects) strip_root(share, object.key);
    for (std::string& prefix : page.common_prefixes) strip_root(share, prefix);
    strip_root(share, page.last);
    co_return page;
  };
  co_return co_await read_while_placed<metadata::ObjectPage>(backend, call, bucket, read);
}

task<Result<metadata::VersionPage>> list_in_share(const Backend& backend, const Call& call,
                                                  metadata::ListVersionsRequest request) {
  const auto read = [&](const SharePlace& share) -> task<Result<metadata::VersionPage>> {
    metadata::ListVersionsRequest whole = request;
    if (share.is_file || whole.key_marker.empty()) whole.version_marker.reset();
    // A listing does not tell the versions of a shared file from those of an earlier file of its name.
    if (share.is_file) whole.limit = 1;
    if (!widen_listing(share, whole, whole.key_marker)) co_return metadata::VersionPage();
    CO_TRY(auto page, co_await backend.metadata.list_versions(call.context, std::move(whole)));
    page.truncated = page.truncated && !share.is_file;
    for (metadata::ListedVersion& version : page.versions) strip_root(share, version.key);
    for (std::string& prefix : page.common_prefixes) strip_root(share, prefix);
    strip_root(share, page.next_key_marker);
    co_return page;
  };
  if (!request.delimiter.empty() && request.delimiter != "/")
    co_return Error(Errc::invalid, "versions in a share are delimited only by '/'");
  for (;;) {
    CO_TRY(auto page, co_await read_while_placed<metadata::VersionPage>(backend, call, call.bucket, read));
    request.key_marker = page.next_key_marker;
    request.version_marker = page.next_version_marker;
    CO_CHECK(co_await drop_earlier_history(backend, call, page));
    if (!page.truncated || !page.next_key_marker.empty()) co_return page;
  }
}

task<Result<metadata::UploadPage>> list_in_share(const Backend& backend, const Call& call, metadata::ListUploadsRequest request) {
  const auto share = call.bucket.share;
  const std::size_t limit = std::exchange(request.limit, metadata::ListUploadsRequest().limit);
  request.delimiter.clear();
  request.prefix.insert(0, share->root);
  if (!request.key_marker.empty()) request.key_marker.insert(0, share->root);
  metadata::UploadPage out;
  for (bool more = true; more;) {
    CO_TRY(auto page, co_await backend.metadata.list_uploads(call.context, request));
    for (metadata::Upload& upload : page.uploads) {
      strip_root(*share, *upload.mutable_key());
      if (upload.attributes().writer() != writer_of(call) || !is_in_share(*share, upload.key())) continue;
      out.truncated = out.uploads.size() == limit;
      if (out.truncated) co_return out;
      out.next_key_marker = upload.key();
      out.next_upload_id_marker = upload.id();
      out.uploads.push_back(std::move(upload));
    }
    more = page.truncated;
    request.key_marker = std::move(page.next_key_marker);
    request.upload_id_marker = std::move(page.next_upload_id_marker);
  }
  co_return out;
}

Outcome<> confine_command(const KnownBucket& bucket, metadata::Command& command) {
  using metadata::Command;
  const SharePlace& share = *bucket.share;
  metadata::NodePlace& place = *command.mutable_within();
  place.set_bucket(bucket.record.id());
  place.set_node(share.node);
  place.set_path(share.is_file ? share.root + share.title : share.root);
  switch (command.op_case()) {
    case Command::kPutObject: return widen_conditional(share, *command.mutable_put_object());
    case Command::kDeleteObject: return widen_conditional(share, *command.mutable_delete_object());
    case Command::kDeleteObjects:
      for (metadata::DeleteObject& each : *command.mutable_delete_objects()->mutable_objects())
        TRY_OK(widen_conditional(share, each));
      return {};
    case Command::kFenceLock: command.mutable_fence_lock()->mutable_key()->insert(0, share.root); return {};
    case Command::kMoveNode:
      widen_parent(share, *command.mutable_move_node()->mutable_source_conditions());
      TRY_OK(widen_key(share, *command.mutable_move_node()->mutable_source()));
      return widen_conditional(share, *command.mutable_move_node());
    case Command::kChangeVersion: return widen_key(share, *command.mutable_change_version()->mutable_key());
    case Command::kCreateUpload: return widen_key(share, *command.mutable_create_upload()->mutable_upload()->mutable_key());
    case Command::kPutPart: return widen_key(share, *command.mutable_put_part()->mutable_key());
    case Command::kAbortUpload: return widen_key(share, *command.mutable_abort_upload()->mutable_key());
    case Command::kCompleteUpload:
      if (!command.complete_upload().target().empty())
        TRY_OK(widen_key(share, *command.mutable_complete_upload()->mutable_target()));
      return widen_conditional(share, *command.mutable_complete_upload());
    default: return Failure(kNotInShares);
  }
}

void confine_result(const SharePlace& share, metadata::CommandResult& result) {
  if (result.outcome() == metadata::NAME_TAKEN) strip_root(share, *result.mutable_detail());
  for (metadata::CommandResult& each : *result.mutable_each()) confine_result(share, each);
}

}  // namespace gabion::gateway::objects
