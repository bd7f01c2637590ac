#include "gateway/nextcloud/user_tree.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/directory.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/inner_call.h"
#include "gateway/webdav/share_names.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr Duration kTreeAgeMax = std::chrono::seconds(10);
constexpr std::size_t kMountStemBytesMax = 130, kMountExtensionBytesMax = 16;  // so that the longest label fits too

std::string short_digest(const std::string& text) { return hex_encode(as_bytes(sha256(as_bytes(text)).substr(0, 12))); }

Mount plan_mount(const iam::TenantView* tenant, DiskPtr disk) {
  Mount mount;
  std::string_view title = disk->title.empty() ? disk->name : disk->title;
  const std::size_t dot = title.rfind('.');
  if (disk->share && disk->share->is_file && dot != 0 && dot != title.npos && title.size() - dot <= kMountExtensionBytesMax) {
    mount.extension = webdav::name_part(title.substr(dot), kMountExtensionBytesMax);
    title = title.substr(0, dot);
  }
  mount.stem = webdav::name_part(title, kMountStemBytesMax);
  // Windows has no name that ends with a dot, and "." and ".." are no names anywhere.
  if (mount.extension.empty() && mount.stem.ends_with('.')) mount.stem.back() = '_';
  mount.label = disk->share ? webdav::share_label(tenant, *disk) : disk->name;
  mount.disk = std::move(disk);
  return mount;
}

// `below` is what follows the mount's name in a path.
Place place_in_mount(const Mount& mount, std::string_view below) {
  const std::string path = mount.disk->top.entry.path() + std::string(below);
  Place place = place_in(mount.disk, path.starts_with('/') ? path.substr(1) : path);
  place.is_mount = below.empty();
  return place;
}

}  // namespace

Place place_in(DiskPtr disk, std::string path) {
  Place place;
  if (disk) place.location.disk = disk->name;
  place.location.path = std::move(path);
  place.disk = std::move(disk);
  return place;
}

std::string Mount::name_at(std::size_t attempt) const {
  if (has_namesake) ++attempt;
  if (attempt == 0) return stem + extension;
  return fmt::format("{} ({}{}){}", stem, label, attempt == 1 ? "" : fmt::format(" {}", attempt), extension);
}

bool Mount::may_be_named(std::string_view name) const { return name.starts_with(stem) && name.ends_with(extension); }

std::string UserTree::root_tag(std::string_view home_tag) const {
  std::string text = fingerprint().append(home_tag);
  for (const Mount& mount : mounts) {
    const objects::SyncEntry& top = mount.disk->top;
    text += fmt::format("/{}/{}/{}/{}{}{}", mount.name_at(0), mount.label, top.tag, top.may_read, top.may_write,
                        mount.disk->is_closed);
  }
  return short_digest(text);
}

std::string UserTree::fingerprint() const {
  WallMicros restored = home ? home->restored : 0;
  std::string skipped = home ? home->skipped : std::string();
  for (const Mount& mount : mounts) {
    restored = std::max(restored, mount.disk->restored);
    skipped = std::max(skipped, mount.disk->skipped);
  }
  return short_digest(fmt::format("{}/{}/{}", home ? home->history : std::string(), restored, skipped));
}

task<Outcome<TreePtr>> UserTrees::read(const objects::Call& call) {
  // In a call of its own, as the request must be admitted under the limits of the disk that it opens. Only that is recorded.
  objects::InnerCall listing(layer_, call, objects::Step("ListDisks", "GET", {}));
  const objects::SyncView view(layer_);
  CO_TRY(auto disks, co_await view.disks(listing));
  const iam::TenantPtr tenant = directory_.tenant(call.identity->tenant);
  const auto tree = std::make_shared<UserTree>();
  // The phone apps upload to these folders by default. Private photos must not reach a team disk or share of that title.
  std::map<std::string, int> titles{{"photos", 1}, {"instantupload", 1}};
  for (objects::SyncDisk& each : disks) {
    auto disk = std::make_shared<const objects::SyncDisk>(std::move(each));
    if (disk->is_home && !tree->home) {
      tree->home = std::move(disk);
      continue;
    }
    const Mount& mount = tree->mounts.emplace_back(plan_mount(tenant.get(), std::move(disk)));
    ++titles[to_lower(mount.stem + mount.extension)];
    ++titles[to_lower(mount.name_at(1))];  // a title may imitate this name
  }
  for (Mount& mount : tree->mounts) mount.has_namesake = titles[to_lower(mount.stem + mount.extension)] > 1;
  const TimePoint now = layer_.clock().now();
  const std::lock_guard lock(mutex_);
  std::erase_if(recent_, [now](const auto& each) { return each.second.until <= now; });
  recent_[call.access_key] = {now + kTreeAgeMax, tree};
  co_return TreePtr(tree);
}

task<Outcome<TreePtr>> UserTrees::recent(const objects::Call& call) {
  {
    const std::lock_guard lock(mutex_);
    const auto found = recent_.find(call.access_key);
    if (found != recent_.end() && found->second.until > layer_.clock().now()) co_return found->second.tree;
  }
  co_return co_await read(call);
}

task<Outcome<std::string>> UserTrees::name_of(const objects::Call& call, const UserTree& tree, const Mount& mount) const {
  const objects::SyncView view(layer_);
  for (std::size_t attempt = 0;; ++attempt) {
    std::string name = mount.name_at(attempt);
    if (!tree.home) co_return name;
    CO_TRY(const bool is_taken, co_await view.home_has(call, *tree.home, name));
    if (!is_taken) co_return name;
  }
}

task<Outcome<Place>> UserTrees::resolve(const objects::Call& call, std::string path, bool creates) {
  const std::string first = path.substr(0, path.find('/'));
  if (path.size() - first.size() > objects::kKeyBytesMax) co_return webdav::bad_request("A path can have at most 1024 bytes.");
  const objects::SyncView view(layer_);
  CO_TRY(TreePtr tree, co_await recent(call));
  for (bool is_fresh = false; !path.empty(); is_fresh = true) {
    for (const Mount& mount : tree->mounts) {
      if (!mount.may_be_named(first)) continue;
      CO_TRY(const std::string name, co_await name_of(call, *tree, mount));
      if (name == first) co_return place_in_mount(mount, std::string_view(path).substr(first.size()));
    }
    if (is_fresh || (creates && path == first)) break;
    if (tree->home) {
      CO_TRY(const bool is_in_home, co_await view.home_has(call, *tree->home, first));
      if (is_in_home) break;
    }
    // Another node may have listed a new mount. An app removes its copy of what is not found.
    CO_TRY(tree, co_await read(call));
  }
  co_return place_in(tree->home, std::move(path));
}

task<Outcome<>> UserTrees::open(Request& request, const Place& place) const {
  request.location = place.location;
  request.announced = place.disk;
  const objects::BucketRef disk("", place.location.disk);
  CO_CHECK(co_await layer_.disks.open(request, disk));
  co_return objects::check_open(request.bucket);
}

}  // namespace gabion::gateway::nextcloud
