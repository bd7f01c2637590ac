#include "client/sync/engine/carried_work.h"

#include <fmt/format.h>

#include <set>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Words of the form KEY:PATH, with the path in hexadecimal.
constexpr const char* kCarriedSetting = "carried";

// The file, or the skipped entry above it.
ItemPtr carried_entry(const Tree& tree, std::string_view word) {
  const auto parts = split(word, ':');
  if (parts.size() != 2) return nullptr;
  ItemPtr item = tree.get(static_cast<Key>(parse_u64(parts[0]).value_or(0)));
  const std::string path = hex_decode(parts[1]).value_or("");
  for (const std::string_view name : split(path, '/')) {
    if (item && item->kind != Kind::other) item = tree.at(Side::local, {item->key, std::string(name)});
  }
  return item;
}

bool is_ignored_here(const Tree& tree, const Item& item) {
  return item.local->skip == Skip::ignored || tree.locate(Side::local, item).state == Location::State::ignored;
}

}  // namespace

bool is_unsent_file(const Item& item) {
  if (item.kind != Kind::file) return false;
  if (!item.synced) return true;
  const Local& local = *item.local;
  return local.digest.empty() ? local.stamp.attributes != item.synced->local_attributes : local.digest != item.synced->digest;
}

void note_carried_work(Tree& tree, Key folder) {
  std::string words;
  tree.for_below(Side::local, folder, [&](const Item& item) {
    if (!is_unsent_file(item)) return;
    words += fmt::format("{}:{} ", folder, hex_encode(as_bytes(tree.path_from(folder, Side::local, item).value_or(""))));
  });
  const std::string known = tree.store().setting(kCarriedSetting);
  if (!known.ends_with(words)) tree.store().set(kCarriedSetting, known + words);
}

std::vector<ItemPtr> ignored_work(const Tree& tree) {
  std::vector<ItemPtr> items;
  std::set<Key> keys;
  const std::string words = tree.store().setting(kCarriedSetting);
  for (const std::string_view word : split(words, ' ')) {
    ItemPtr item = carried_entry(tree, word);
    if (item && keys.insert(item->key).second && is_ignored_here(tree, *item)) items.push_back(std::move(item));
  }
  return items;
}

void prune_carried_work(Tree& tree) {
  const std::string words = tree.store().setting(kCarriedSetting);
  std::string kept;
  for (const std::string_view word : split(words, ' ')) {
    const ItemPtr item = carried_entry(tree, word);
    if (item && (is_unsent_file(*item) || is_ignored_here(tree, *item))) kept.append(word).push_back(' ');
  }
  if (kept != words) tree.store().set(kCarriedSetting, kept);
}

}  // namespace gabion::sync
