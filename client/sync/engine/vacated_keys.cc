#include "client/sync/engine/vacated_keys.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr WallMicros kVacatedKeyLifetime = 3'600'000'000;
constexpr WallMicros kMovedAwayLifetime = 24 * kVacatedKeyLifetime;

std::string hash_of_place(const Place& place) {
  return hex_encode(as_bytes(sha256(as_bytes(fmt::format("{}/{}", place.parent, place.name))))).substr(0, 16);
}

std::string vacated_slot(const std::string& hash) { return "vacated " + hash.substr(0, 4); }

std::string moved_away_slot(const std::string& hash) { return "moved_away " + hash.substr(0, 5); }

std::string filed_from_slot(const std::string& hash) { return "filed_from " + hash.substr(0, 5); }

bool is_recent_move(std::string_view time, WallMicros now) { return now < parse_u64(time).value_or(0) + kMovedAwayLifetime; }

// The key of the item that the server has moved from this place to another folder, or 0.
Key filed_from(const Tree& tree, const Place& place, WallMicros now) {
  const std::string hash = hash_of_place(place), record = tree.store().setting(filed_from_slot(hash));
  const auto words = split(record, ' ');
  if (words.size() != 3 || words[0] != hash) return 0;
  const auto key = static_cast<Key>(parse_u64(words[2]).value_or(0));
  const ItemPtr item = tree.get(key);
  const bool is_back = item && item->remote && item->remote->place.parent == place.parent;
  const bool is_unfollowed = item && item->synced && item->synced->place == place;
  return !is_back && (is_unfollowed || is_recent_move(words[1], now)) ? key : 0;
}

bool was_vacated_by_filing(const Tree& tree, const Item& file, WallMicros now) {
  if (tree.store().setting("filed_from").empty()) return false;
  // The user may move the file itself back.
  if (const Key moved = filed_from(tree, file.local->place, now); moved != 0) return moved != file.key;
  std::vector<std::string> names{file.local->place.name};
  for (const ItemPtr& folder : tree.ancestors(Side::local, file).value_or(std::vector<ItemPtr>())) {
    // If it is the moved folder itself, the file goes to its new place.
    const Key moved = filed_from(tree, folder->local->place, now);
    ItemPtr namesake = moved == 0 || moved == folder->key ? nullptr : tree.get(moved);
    for (auto name = names.rbegin(); namesake && name != names.rend(); ++name)
      namesake = tree.at(Side::remote, {namesake->key, *name});
    if (namesake) return namesake->key != file.key;
    names.push_back(folder->local->place.name);
  }
  return false;
}

}  // namespace

void note_vacated_key(Store& store, const Local& file, WallMicros now) {
  if (file.kms_key.empty()) return;
  const std::string hash = hash_of_place(file.place);
  store.set(vacated_slot(hash), fmt::format("{} {} {}", hash, now, file.kms_key));
}

std::string vacated_key(Store& store, const Place& place, WallMicros now) {
  const std::string hash = hash_of_place(place), record = store.setting(vacated_slot(hash));
  const auto words = split(record, ' ');
  const bool applies = words.size() == 3 && words[0] == hash && now < parse_u64(words[1]).value_or(0) + kVacatedKeyLifetime;
  return applies ? std::string(words[2]) : std::string();
}

void note_vacated_by_move(Store& store, const std::string& path, WallMicros now) {
  const std::string hash = hash_of_place({kRoot, path});
  store.set(moved_away_slot(hash), fmt::format("{} {}", hash, now));
  store.set("moved_away", std::to_string(now));
}

void note_vacated_by_filing(Store& store, const Item& item, WallMicros now) {
  const std::string hash = hash_of_place(item.synced->place);
  store.set(filed_from_slot(hash), fmt::format("{} {} {}", hash, now, item.key));
  store.set("filed_from", "1");
}

bool was_vacated_by_move(const Tree& tree, const Item& file, WallMicros now) {
  if (was_vacated_by_filing(tree, file, now)) return true;
  if (!is_recent_move(tree.store().setting("moved_away"), now)) return false;
  const std::string hash = hash_of_place({kRoot, tree.shown_path(file)}), record = tree.store().setting(moved_away_slot(hash));
  const auto words = split(record, ' ');
  return words.size() == 2 && words[0] == hash && is_recent_move(words[1], now);
}

}  // namespace gabion::sync
