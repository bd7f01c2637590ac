#include "client/sync/engine/rules/left_out_versions.h"

#include <fmt/format.h>

#include "client/sync/source.h"

namespace gabion::sync {
namespace {

std::string left_out_key(const std::string& path, const std::string& digest, std::uint64_t size, const Attributes& attributes) {
  if (!digest.empty() && !is_stand_in(digest)) return fmt::format("{} {}", digest, path);
  return fmt::format("{}-{} {}", size, attributes.mtime_ns / 1'000'000'000, path);
}

// Empty: the file has no record.
std::string find_left_out_key(Store& store, const std::string& path, const Local& file) {
  for (const std::string& digest : {file.digest, std::string()}) {
    std::string name = left_out_key(path, digest, file.stamp.size, file.stamp.attributes);
    if (!store.note(Note::left_out_version, name).empty()) return name;
  }
  return {};
}

std::string allowed_in_this_copy(Store& store) { return "allowed in " + store.setting(Setting::root); }

}  // namespace

void remember_left_out(Store& store, const std::string& path, const Remote& version) {
  store.set_note(Note::left_out_version, left_out_key(path, version.digest, version.size, version.attributes), "1");
}

void remember_replaced(const Tree& tree, const std::string& id) {
  const ItemPtr file = tree.store().with_id(id);
  const auto path = file && file->kind == Kind::file ? tree.path(Side::remote, *file) : std::nullopt;
  if (!path) return;
  remember_left_out(tree.store(), *path, *file->remote);
  if (file->synced && file->local) allow_left_out(tree.store(), *path, *file->local);
}

bool is_remembered_left_out(const Tree& tree, const Item& file) {
  Store& store = tree.store();
  if (file.kind != Kind::file || file.synced || file.remote || !file.local || !store.has_notes(Note::left_out_version))
    return false;
  const auto path = tree.path(Side::local, file);
  const std::string name = path ? find_left_out_key(store, *path, *file.local) : "";
  if (name.empty() || store.note(Note::left_out_version, name) == allowed_in_this_copy(store)) return false;
  const ItemPtr there = tree.find(Side::remote, *path);  // somebody may have brought it back
  return !there || file.local->digest.empty() || there->remote->digest != file.local->digest;
}

bool allow_left_out(Store& store, const std::string& path, const Local& file) {
  const std::string name = find_left_out_key(store, path, file);
  if (!name.empty()) store.set_note(Note::left_out_version, name, allowed_in_this_copy(store));
  return !name.empty();
}

}  // namespace gabion::sync
