#include "gateway/objects/disks/shares.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kShareSeparator = "--";
constexpr std::size_t kShareMarkDigits = 8;

// The node's name, as far as a bucket's name can have it, and a mark that nobody can choose.
std::string share_label(const Call& call, const metadata::NodeState& node) {
  constexpr std::size_t kRoom = 63 - kShareSeparator.size() - 1 - kShareMarkDigits;
  const std::size_t room = kRoom - std::min(kRoom, call.bucket.name().size());
  std::string label;
  for (const char c : to_lower(node.name().substr(0, room)) + "-") {
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    if (is_plain || (!label.empty() && label.back() != '-')) label.push_back(is_plain ? c : '-');
  }
  const std::string mark = hmac_sha256(revision_text(call.version_ids, call.bucket.record.id()), node.node());
  return label + hex_encode(as_bytes(mark)).substr(0, kShareMarkDigits);
}

// nullptr if there is none. The share belongs to `disk`.
task<Outcome<const Share*>> read_share(const Backend& backend, const Call& call, const BucketName& name, KnownBucket& disk) {
  const Share* const none = nullptr;
  const BucketName whole{name.tenant, disk_of_share(name.bucket)};
  if (whole.bucket.empty()) co_return none;
  auto found = co_await backend.metadata.bucket(call.context, bucket_record(backend.credentials, whole));
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  if (!found) co_return none;
  disk.record = *std::move(found);
  CO_CHECK(co_await read_settings(backend, call, disk, backend.credentials.traits(disk.record.owner())));
  if (!disk.members) co_return none;
  const auto& shares = disk.members->shares();
  auto share = std::ranges::find(shares, name.bucket.substr(whole.bucket.size() + kShareSeparator.size()), &Share::label);
  // A folder that is renamed and shared again has a new label with the same mark.
  const auto has_mark = [&](const Share& each) {
    return each.label().ends_with(name.bucket.substr(name.bucket.size() - kShareMarkDigits));
  };
  if (share == shares.end()) share = std::ranges::find_if(shares, has_mark);
  co_return share == shares.end() ? none : &*share;
}

}  // namespace

std::string share_name(const metadata::Bucket& disk, const Share& share) {
  return std::string(name_in_tenant(disk.name())).append(kShareSeparator).append(share.label());
}

std::string_view disk_of_share(std::string_view name) {
  if (name.size() <= kShareMarkDigits || name[name.size() - kShareMarkDigits - 1] != '-') return {};
  const std::size_t separator = name.rfind(kShareSeparator);
  return separator == std::string_view::npos ? std::string_view() : name.substr(0, separator);
}

task<Result<std::shared_ptr<const SharePlace>>> locate_share(const Backend& backend, const Call& call,
                                                             const metadata::Bucket& disk, std::string name, std::string node) {
  metadata::TreeRequest request;
  request.set_bucket(disk.id());
  request.set_read(metadata::TREE_FIND);
  request.set_node(node);
  const auto page = co_await backend.metadata.tree(lookup_context(call), std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return page.error();
  if (!page) co_return std::shared_ptr<const SharePlace>();
  const Entry& found = page->subject();
  SharePlace place;
  place.name = std::move(name);
  place.node = std::move(node);
  place.title = found.state().name();
  place.is_file = !found.state().is_folder();
  place.root = place.is_file ? folder_of(found.path()) : found.path();
  place.root_node = place.is_file ? found.state().parent() : place.node;
  place.placement = page->placement();
  place.changed = std::max(found.version().modified_us(), found.version().entry().children_changed_us());
  co_return std::make_shared<const SharePlace>(std::move(place));
}

task<Outcome<bool>> find_share(const Backend& backend, const Call& call, const BucketName& name, KnownBucket& out) {
  // Swift shows a container's size, metadata and keys, which are those of the whole disk.
  if (!call.identity || call.summary().api == "swift") co_return false;
  KnownBucket disk;
  CO_TRY(const Share* const share, co_await read_share(backend, call, name, disk));
  if (share == nullptr || !is_own(call, disk.record) || share_membership(*share, *call.identity).role == ROLE_NONE)
    co_return false;
  if (backend.credentials.traits(disk.record.owner()).suspended) co_return Failure(s3::kAccessDenied);
  disk.shown = name.bucket;
  // A step brings the place from its outer call. Its admission renews that if it is old.
  if (!call.state.began && call.state.permit != nullptr && out.share && out.share->name == name.bucket &&
      out.share->node == share->node()) {
    disk.share = out.share;
  } else {
    CO_TRY(disk.share, answered(call, co_await locate_share(backend, call, disk.record, disk.shown, share->node())));
  }
  if (!disk.share) CO_CHECK(check_open(disk));
  if (!disk.share) co_return false;
  out = std::move(disk);
  co_return true;
}

task<Result<bool>> relocate_share(const Backend& backend, const Call& call, const KnownBucket& bucket) {
  const auto old = bucket.share;
  CO_TRY(auto now, co_await locate_share(backend, call, bucket.record, old->name, old->node));
  if (!now) co_return Error(Errc::unavailable, "the shared file or folder was deleted");
  if (now->placement == old->placement && now->root == old->root && now->title == old->title) co_return false;
  bucket.share = std::move(now);
  supersede(call, old);
  co_return true;
}

WallMicros history_start(const Call& call, const KnownBucket& bucket) {
  return bucket.share ? share_membership(bucket, *call.identity).joined : 0;
}

task<Outcome<>> refuse_name_of_share(const Backend& backend, const Call& call, const BucketName& name) {
  KnownBucket disk;
  CO_TRY(const Share* const share, co_await read_share(backend, call, name, disk));
  if (share == nullptr) co_return Outcome<>();
  co_return Failure(is_own(call, disk.record) ? s3::kBucketAlreadyOwnedByYou : s3::kBucketAlreadyExists,
                    "A shared folder has this name.");
}

task<Outcome<std::vector<Entry>>> Disks::lineage(const Call& call, std::string node) const {
  std::vector<Entry> out;
  if (node.empty() && call.bucket.share) node = call.bucket.share->root_node;
  // Moves between the reads could lead in a circle.
  while (!node.empty() && out.size() < kKeyBytesMax) {
    metadata::TreeRequest request;
    request.set_bucket(call.bucket.record.id());
    request.set_read(metadata::TREE_FIND);
    request.set_node(node);
    auto page = co_await backend_.metadata.tree(call.context, std::move(request));
    if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
    if (!page) break;
    node = out.emplace_back(std::move(*page->mutable_subject())).state().parent();
  }
  co_return out;
}

task<Outcome<Share>> Disks::plan_share(const Call& call, const metadata::NodeState& node) const {
  CO_CHECK(require_of_bucket(backend_, call, "s3:PutBucketAcl"));
  const Trees trees(backend_);
  CO_TRY(const WallMicros changed, co_await trees.last_change(call));
  Share share;
  share.set_node(node.node());
  share.set_label(share_label(call, node));
  share.add_members()->set_joined(std::max(changed, backend_.clock.wall()));
  co_return share;
}

}  // namespace gabion::gateway::objects
