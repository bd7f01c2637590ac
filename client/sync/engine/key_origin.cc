#include "client/sync/engine/key_origin.h"

#include "client/sync/names.h"

namespace gabion::sync {

std::string last_disk_path(const Tree& tree, const Item& file) {
  if (file.kind != Kind::file) return {};
  if (file.remote) return tree.outer_path(file).value_or(tree.disk_path(file));
  if (!file.synced) return {};
  std::string path = file.synced->place.name;
  // The folders above it may be deleted too.
  ItemPtr folder = tree.get(file.synced->place.parent);
  while (folder && !folder->remote && folder->local && path.size() < kPathBytesMax) {
    const Place place = folder->synced ? folder->synced->place : folder->local->place;
    path = join_path(place.name, path);
    folder = tree.get(place.parent);
  }
  return folder && folder->remote ? join_path(tree.disk_path(*folder), path) : std::string();
}

std::string key_origin(const Tree& tree, const Item& created) {
  if (created.kind != Kind::file || !created.local->origin.empty()) return created.local->origin;
  // A program has copied a file to its backup name, or has renamed it so long ago that the move is synced.
  const auto& [folder, name] = created.local->place;
  for (const std::string suffix : {".bak", ".old", ".orig", ".tmp", "~"}) {
    const std::string related = name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : name + suffix;
    if (const ItemPtr file = tree.at(Side::remote, {folder, related})) return last_disk_path(tree, *file);
  }
  return {};
}

}  // namespace gabion::sync
