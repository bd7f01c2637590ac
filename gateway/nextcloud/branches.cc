#include "gateway/nextcloud/branches.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "gateway/files/steps.h"
#include "gateway/nextcloud/properties.h"

namespace gabion::gateway::nextcloud {
namespace {

// A file may be in a disk and in a share of it. The one with the higher role comes first, and then the one with all its history.
task<Outcome<Place>> place_by_id(const Service& service, const Request& request, const UserTree& tree, std::string id_start) {
  std::vector<DiskPtr> disks;
  if (tree.home) disks.push_back(tree.home);
  for (const Mount& mount : tree.mounts) disks.push_back(mount.disk);
  std::ranges::stable_sort(disks, std::greater(), [](const DiskPtr& disk) { return std::pair(disk->role, !disk->share); });
  const objects::SyncView view(service.layer);
  for (const DiskPtr& disk : disks) {
    CO_TRY(auto path, co_await view.path_by_id(request, *disk, id_start));
    if (path) co_return place_in(disk, *std::move(path));
  }
  co_return Place();
}

task<Outcome<Located>> open_place(const Service& service, Request& request, Place place) {
  if (!place.disk) co_return Failure(webdav::kNotFound);
  CO_CHECK(co_await service.trees.open(request, place));
  const auto ref = objects::NodeRef::by_path(place.location.path);
  CO_TRY(objects::Entry entry, co_await service.layer.trees.find(request, ref));
  co_return Located{place.disk, std::move(entry)};
}

}  // namespace

std::string Branch::tree_path_of(std::string_view path) const {
  if (path.ends_with('/')) path.remove_suffix(1);
  if (path.empty() || (disk->share && disk->share->is_file)) return name;
  return name.empty() ? std::string(path) : name + "/" + std::string(path);
}

Branch branch_of(const DiskPtr& disk, std::string_view path) {
  return {disk, std::string(disk->is_home ? std::string_view() : path.substr(0, path.find('/')))};
}

task<Outcome<std::vector<Branch>>> list_branches(const Service& service, const Request& request, std::string scope) {
  std::vector<Branch> out;
  if (!scope.empty()) {
    CO_TRY(const Place place, co_await service.trees.resolve(request, scope));
    if (place.disk) out.push_back(branch_of(place.disk, scope));
    co_return out;
  }
  CO_TRY(const TreePtr tree, co_await service.trees.read(request));
  if (tree->home) out.push_back({tree->home, {}});
  for (const Mount& mount : tree->mounts) {
    CO_TRY(std::string name, co_await service.trees.name_of(request, *tree, mount));
    out.push_back({mount.disk, std::move(name)});
  }
  co_return out;
}

task<Outcome<>> open_branch(const Service& service, Request& request, const Branch& branch) {
  const Place root = place_in(branch.disk, {});
  co_return co_await service.trees.open(request, root);
}

task<Outcome<>> for_each_branch(const Service& service, Request& request, std::string scope, std::string_view operation,
                                const BranchVisitor& visit) {
  CO_TRY(const std::vector<Branch> branches, co_await list_branches(service, request, std::move(scope)));
  for (const Branch& branch : branches) {
    const objects::BucketRef disk("", branch.disk->name);
    const objects::Step step(operation, "GET", {});
    const auto work = [&](const objects::Call& call) { return visit(call, branch); };
    const Outcome<> done = co_await files::run_step(service.layer, request, disk, step, work);
    if (!done && done.error().code != &s3::kAccessDenied && done.error().code != &objects::kNoSuchDisk) co_return done;
  }
  co_return Outcome<>();
}

task<Outcome<Located>> open_by_path(const Service& service, Request& request, std::string path) {
  CO_TRY(Place place, co_await service.trees.resolve(request, std::move(path)));
  co_return co_await open_place(service, request, std::move(place));
}

task<Outcome<Located>> open_by_id(const Service& service, Request& request, std::string id) {
  const std::optional<std::string> id_start = parse_numeric_id(id);
  if (!id_start) co_return Failure(webdav::kNotFound);
  CO_TRY(TreePtr tree, co_await service.trees.recent(request));
  CO_TRY(Place place, co_await place_by_id(service, request, *tree, *id_start));
  if (!place.disk) {
    CO_TRY(tree, co_await service.trees.read(request));
    CO_TRY(place, co_await place_by_id(service, request, *tree, *id_start));
  }
  CO_TRY(Located found, co_await open_place(service, request, std::move(place)));
  if (!found.entry.state().node().starts_with(*id_start)) co_return Failure(objects::kChangedMeanwhile);
  co_return found;
}

}  // namespace gabion::gateway::nextcloud
