#include "client/sync/engine/git_activity.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "client/sync/engine/git_index.h"
#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::uint64_t kGitIndexBytesMax = 64 * MiB;
constexpr std::size_t kTrackedPathsMax = 2'000'000;
// Another computer's deletions may come long after its index.
constexpr WallMicros kDepartureLifetime = 3600ull * 1000 * 1000;

// FNV-1a, which is the same in every build.
std::uint64_t path_hash(std::string_view path) {
  std::uint64_t hash = 0xCBF29CE484222325;
  for (const char byte : path) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001B3;
  return hash;
}

std::vector<std::uint64_t> numbers_in(const std::string& text) {
  std::vector<std::uint64_t> numbers;
  for (const std::string_view word : split(text, ' ')) {
    if (const auto number = parse_u64(word)) numbers.push_back(*number);
  }
  return numbers;
}

Side keeping_side(const Item& deleted) { return deleted.local ? Side::local : Side::remote; }

}  // namespace

// With the folders above the files.
Result<GitActivity::Hashes> GitActivity::read_index(const Seen& file) const {
  std::string bytes(file.stamp.size, '\0'), previous;
  TRY(const auto reader, files_.open(file));
  TRY_OK(reader->read(0, std::as_writable_bytes(std::span(bytes))));
  TRY_OK(reader->check_unchanged());
  Hashes hashes;
  const bool is_valid = read_git_index(bytes, [&](std::string_view path) {
    if (path.size() > kPathBytesMax || hashes.size() > kTrackedPathsMax) return;
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(path, previous).in1 - path.begin());
    for (std::size_t end = shared; end <= path.size(); ++end) {
      if (end == path.size() || path[end] == '/') hashes.push_back(path_hash(path.substr(0, end)));
    }
    previous = path;
  });
  if (!is_valid || hashes.size() > kTrackedPathsMax) return Error(Errc::invalid, "The index of git cannot be used.");
  std::ranges::sort(hashes);
  hashes.erase(std::ranges::unique(hashes).begin(), hashes.end());
  return hashes;
}

void GitActivity::read(const Item& folder, const std::string& path, const std::vector<Entry>& entries) {
  if (path.ends_with(".git/objects/pack")) ++version_;
  if (folder.local->place.name != ".git") return;
  Store& store = tree_.store();
  const std::string setting = fmt::format("git {}", folder.local->place.parent);
  const auto [known, is_first] = work_trees_.try_emplace(folder.local->place.parent);
  if (is_first)
    known->second = {numbers_in(store.setting(setting + " left")), parse_u64(store.setting(setting + " at")).value_or(0)};
  const auto index = std::ranges::find(entries, "index", &Entry::name);
  if (index == entries.end() || index->kind != Kind::file || index->stamp.size > kGitIndexBytesMax) return;
  const std::string stamp = fmt::format("{} {}", index->stamp.size, index->stamp.attributes.mtime_ns);
  if (stamp == store.setting(setting + " stamp")) return;
  // Without it, the user is asked.
  const Result<Hashes> tracked = read_index({join_path(path, index->name), Kind::file, index->stamp});
  if (tracked || tracked.error().code == Errc::invalid) store.set(setting + " stamp", stamp);
  if (tracked) update(setting, *tracked, known->second);
}

void GitActivity::update(const std::string& setting, const Hashes& tracked, Departures& departed) {
  Store& store = tree_.store();
  const Hashes before = numbers_in(store.setting(setting));
  if (before == tracked) return;
  if (departed.at + kDepartureLifetime < clock_.wall()) departed.paths.clear();
  if (!std::ranges::includes(tracked, before)) departed.at = clock_.wall();
  Hashes former;
  std::ranges::set_union(before, departed.paths, std::back_inserter(former));
  departed.paths.clear();
  std::ranges::set_difference(former, tracked, std::back_inserter(departed.paths));
  store.set(setting, fmt::to_string(fmt::join(tracked, " ")));
  store.set(setting + " left", fmt::to_string(fmt::join(departed.paths, " ")));
  store.set(setting + " at", std::to_string(departed.at));
  ++version_;
}

ItemPtr GitActivity::repository_of(const Item& deleted) const {
  if (work_trees_.empty() || (deleted.local && deleted.remote)) return nullptr;
  auto folders = tree_.ancestors(keeping_side(deleted), deleted);
  if (!folders) return nullptr;
  folders->push_back(tree_.get(kRoot));
  const auto top = std::ranges::find_if(*folders, [&](const ItemPtr& each) { return each && work_trees_.contains(each->key); });
  return top == folders->end() ? nullptr : tree_.at(keeping_side(deleted), {(*top)->key, ".git"});
}

bool GitActivity::is_packed(Side side, const Item& repository) const {
  const ItemPtr objects = tree_.at(side, {repository.key, "objects"});
  const ItemPtr packs = objects ? tree_.at(side, {objects->key, "pack"}) : nullptr;
  return packs && tree_.has_children(side, packs->key);
}

bool GitActivity::explains(const Item& deleted) const {
  const Side keeping = keeping_side(deleted), deleting = deleted.local ? Side::remote : Side::local;
  const ItemPtr repository = repository_of(deleted);
  const ItemPtr head = repository ? tree_.at(deleting, {repository->key, "HEAD"}) : nullptr;
  if (!head || !tree_.path(deleting, *head)) return false;
  if (tree_.is_within(keeping, deleted.key, repository->key)) return is_packed(deleting, *repository);
  const Key top = place_on(keeping, *repository).parent;
  const Departures& departed = work_trees_.at(top);
  const std::uint64_t hash = path_hash(tree_.path_from(top, keeping, deleted).value_or(""));
  return clock_.wall() <= departed.at + kDepartureLifetime && std::ranges::binary_search(departed.paths, hash);
}

}  // namespace gabion::sync
