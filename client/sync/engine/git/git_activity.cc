#include "client/sync/engine/git/git_activity.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kOpenRepositoriesMax = 3;

Side keeping_side(const Item& deleted) { return deleted.local ? Side::local : Side::remote; }

}  // namespace

void GitActivity::note_listing(std::string_view path) {
  if (!is_in_git_folder(path)) return;
  ++version_;
  repositories_.clear();
  explained_.clear();
}

void GitActivity::close_files() {
  repositories_.clear();
  const auto is_empty = [&](Queue queue) { return tree_.store().queued(queue, 0, 1).empty(); };
  if (!explained_.empty() && is_empty(Queue::gone_locally) && is_empty(Queue::gone_remotely)) explained_.clear();
}

GitActivity::Context GitActivity::context_of(const Item& deleted) const {
  auto folders = version_ == 0 ? std::nullopt : tree_.ancestors(keeping_side(deleted), deleted);
  if (!folders) return {};
  folders->push_back(tree_.get(kRoot));
  for (const ItemPtr& folder : *folders) {
    if (!folder) break;
    const auto child = [&](const char* name) { return tree_.at(Side::local, {folder->key, name}); };
    if (ItemPtr entry = child(".git")) return {folder->key, std::move(entry)};
    if (child("HEAD") && child("objects")) return {folder->key, folder};
  }
  return {};
}

bool GitActivity::explains(const Item& deleted) {
  if (!deleted.synced || (deleted.local && deleted.remote)) return false;
  const auto known = explained_.find(deleted.key);
  if (known != explained_.end() && known->second == deleted.synced->digest) return true;
  if (!examine(deleted)) return false;
  explained_[deleted.key] = deleted.synced->digest;
  return true;
}

bool GitActivity::examine(const Item& deleted) {
  const auto [top, entry] = context_of(deleted);
  if (!entry) return false;
  if (repositories_.size() == kOpenRepositoriesMax && !repositories_.contains(entry->key)) repositories_.clear();
  GitRepository& repository = repositories_.try_emplace(entry->key, tree_, files_, entry).first->second;
  const Side keeping = keeping_side(deleted), deleting = deleted.local ? Side::remote : Side::local;
  const std::string path = tree_.path_from(top, keeping, deleted).value_or("");
  if (entry->key == top) return repository.has_packed(path, deleted.kind);
  // After a switch back, the file must be there again.
  if (repository.tracks(path, deleted.kind) && !tree_.find(deleting, tree_.path(keeping, deleted).value_or(""))) return false;
  return repository.has_removed(path, deleted.kind) &&
         (deleted.kind == Kind::folder || repository.has_committed(path, deleted.synced->digest));
}

}  // namespace gabion::sync
