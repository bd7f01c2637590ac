#include "gateway/objects/sync_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/ids.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/directory.h"
#include "gateway/objects/disks/navigation.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/versions.h"
#include "gateway/policy/statement.h"
#include "metadata/rollback.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kSyncTagBytes = 12;

void append_outline(std::string& out, const iam::PolicyPtr& policy) {
  if (!policy) return;
  for (const auto& names : {policy->actions(), policy->resources(), policy->condition_keys()}) {
    for (const std::string& name : names) out.append(name).push_back('\n');
  }
  out += fmt::format("{} {}\n", policy->has_deny(), policy->principals().size());
}

// Describes the entries of one disk or share to one caller.
class SyncDescriber {
 public:
  SyncDescriber(const Backend& backend, const Call& call, const KnownBucket& disk)
      : backend_(backend), call_(call), disk_(disk) {}

  SyncEntry describe(Entry entry) {
    SyncEntry out;
    const bool is_folder = entry.state().is_folder();
    const std::string& path = entry.path();
    const TagSet& tags = entry.version().tags();
    out.may_read = is_folder || allows("s3:GetObject", path, tags);
    out.may_write = allows("s3:PutObject", is_folder ? path + "x" : path, tags);
    out.may_delete = !path.empty() && allows("s3:DeleteObject", path, tags);
    out.tag = is_folder ? folder_tag(entry) : etag_text(entry.version());
    out.entry = std::move(entry);
    return out;
  }

 private:
  bool allows(std::string_view action, std::string_view key, const TagSet& tags) const {
    return authorize_tagged(backend_, call_, disk_, action, key, tags).has_value();
  }

  // The key keeps the sequence in a stamp from telling what other tenants do.
  std::string folder_tag(const Entry& folder) {
    if (key_.empty()) {
      std::string rights = fmt::format("{} {}\n", static_cast<int>(member_role(disk_, *call_.identity)), disk_.full_key({}));
      for (const iam::PolicyPtr& policy : call_.identity->policies) append_outline(rights, policy);
      append_outline(rights, call_.identity->boundary);
      append_outline(rights, disk_.policy);
      key_ = hmac_sha256(revision_text(call_.version_ids, disk_.record.id()), rights);
    }
    return hex_encode(as_bytes(hmac_sha256(key_, folder.state().node() + folder.stamp()).substr(0, kSyncTagBytes)));
  }

  const Backend& backend_;
  const Call& call_;
  const KnownBucket& disk_;
  std::string key_;
};

// `cluster` is TreePage.cluster. A complete restore to a chosen time continues the history of the disk that it replaces.
void describe_history(const Call& call, const KnownBucket& disk, std::string cluster, SyncDisk& out) {
  const DiskRestore& restore = disk.restore ? *disk.restore : DiskRestore::default_instance();
  std::string key = cursor_key(call.version_ids, disk.record.id(), restore);
  out.restored = restore.former().empty() ? 0 : restore.started_us();  // a copy under another name has lost nothing
  out.skipped = cluster.substr(std::min(cluster.size(), ClusterId().raw().size()));
  cluster.resize(cluster.size() - out.skipped.size());
  for (const FormerDisk& former : restore.former()) {
    if (!former.leaves_out() || !former.complete()) break;
    key = former.cursor_key();
    cluster = former.cluster();
    out.restored = &former == &*restore.former().rbegin() ? 0 : former.started_us();
  }
  out.history = cluster + key + out.skipped;
}

metadata::TreeRequest stamped_find(const KnownBucket& disk) {
  metadata::TreeRequest request;
  request.set_bucket(disk.record.id());
  request.set_read(metadata::TREE_FIND);
  request.set_node(disk.share ? disk.share->node : std::string());
  request.set_with_stamps(true);
  return request;
}

// The subject of a read of the whole disk, as a member of the share sees it.
Entry seen_in_share(const SharePlace& share, Entry top) {
  top.mutable_state()->clear_parent();
  top.set_path(share.is_file ? top.state().name() : std::string());
  if (!share.is_file) top.mutable_state()->clear_node();
  return top;
}

}  // namespace

task<Outcome<std::vector<SyncDisk>>> SyncView::disks(Call& call) const {
  CO_TRY(const TenantDisks found, co_await find_disks_with_home(backend_, call));
  if (found.may_lack_share) co_return Failure(kRestoreInProgress);
  std::vector<VisibleDisk> described = describe_disks(backend_, call, found);
  if (found.has_home && std::ranges::none_of(described, &VisibleDisk::is_home)) {
    co_return Failure(s3::kAccessDenied, "A policy keeps you from listing your home disk.");
  }
  std::vector<SyncDisk> out;
  for (std::size_t i = 0; i < described.size(); ++i) {
    const KnownBucket& known = found.visible[i];
    if (!known.record.home_of().empty() && !described[i].is_member) continue;
    // A client brings back lost changes only in the sync in which it learns of the loss, so that must see every disk.
    const bool is_closed = !check_open(known);
    if (is_closed && !known.restore->former().empty() && !known.restore->has_opened_sequence()) {
      co_return Failure(kRestoreInProgress);
    }
    auto page = co_await backend_.metadata.tree(call.context, stamped_find(known));
    if (!page && page.error().code == Errc::not_found && known.share) {
      CO_CHECK(check_open(known));
      continue;  // it was deleted a moment ago
    }
    if (!page) co_return failure(call, page.error());
    SyncDisk& disk = out.emplace_back();
    static_cast<VisibleDisk&>(disk) = std::move(described[i]);
    disk.is_closed = is_closed;
    describe_history(call, known, page->cluster(), disk);
    disk.top = SyncDescriber(backend_, call, known)
                   .describe(known.share ? seen_in_share(*known.share, page->subject()) : page->subject());
  }
  // Two rollbacks to one snapshot skip the same numbers, so only the time tells their histories apart.
  CO_TRY(const metadata::Rollback last, answered(call, co_await metadata::last_rollback(backend_.metadata, call.context)));
  for (SyncDisk& disk : out) disk.restored = std::max<WallMicros>(disk.restored, last.noticed_us());
  co_return out;
}

task<Outcome<bool>> SyncView::home_has(const Call& call, const SyncDisk& home, std::string name) const {
  metadata::TreeRequest request;
  request.set_bucket(home.record.id());
  request.set_read(metadata::TREE_FIND);
  request.set_path(std::move(name));
  const auto page = co_await backend_.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
  co_return page.has_value();
}

task<Outcome<std::optional<std::string>>> SyncView::path_by_id(const Call& call, const SyncDisk& disk,
                                                               std::string id_start) const {
  std::optional<std::string> path;
  if (disk.share && disk.share->node.starts_with(id_start)) co_return std::optional(disk.top.entry.path());
  metadata::TreeRequest request;
  request.set_bucket(disk.record.id());
  request.set_read(metadata::TREE_NUMBERED);
  request.set_text(std::move(id_start));
  if (disk.share) request.set_within(disk.share->node);
  const auto page = co_await backend_.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
  if (page) path = page->subject().path();
  co_return path;
}

task<Outcome<>> SyncView::list(const Call& call, const std::string& path, bool with_children, const Visitor& visit) const {
  metadata::TreeRequest request = tree_request(call.bucket, with_children ? metadata::TREE_CHILDREN : metadata::TREE_FIND);
  request.set_limit(kEntriesPerPageMax);
  request.set_with_stamps(true);
  NodeRef ref = NodeRef::by_path(path);
  std::string renamed;
  for (bool more = true; more;) {
    auto page = co_await read_node(backend_, call, ref, request, "s3:ListBucket");
    CO_CHECK(check_open(call.bucket));
    const bool is_first = !request.has_after();
    if (!is_first && (page ? page->renamed() != renamed : page.error().code == &s3::kNoSuchKey)) {
      co_return Failure(kChangedMeanwhile, "Something in the folder was renamed while it was listed. List it again.");
    }
    CO_CHECK(page);
    SyncDescriber describer(backend_, call, call.bucket);
    std::vector<SyncEntry> entries;
    entries.reserve(static_cast<std::size_t>(page->entries_size()) + 1);
    if (is_first) {
      ref = NodeRef::by_id(page->subject().state().node());
      renamed = page->renamed();
      entries.push_back(describer.describe(std::move(*page->mutable_subject())));
    }
    for (Entry& entry : *page->mutable_entries()) entries.push_back(describer.describe(std::move(entry)));
    more = page->has_next();
    *request.mutable_after() = page->next();
    CO_CHECK(co_await visit(entries, more));
  }
  co_return Outcome<>();
}

SyncEntry SyncView::describe(const Call& call, Entry entry) const {
  entry.set_stamp("unknown");
  return SyncDescriber(backend_, call, call.bucket).describe(std::move(entry));
}

}  // namespace gabion::gateway::objects
