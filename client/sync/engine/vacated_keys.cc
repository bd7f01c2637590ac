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

bool was_vacated_by_move(const Tree& tree, const Item& file, WallMicros now) {
  const auto is_recent = [&](std::string_view time) { return now < parse_u64(time).value_or(0) + kMovedAwayLifetime; };
  if (!is_recent(tree.store().setting("moved_away"))) return false;
  const std::string hash = hash_of_place({kRoot, tree.shown_path(file)}), record = tree.store().setting(moved_away_slot(hash));
  const auto words = split(record, ' ');
  return words.size() == 2 && words[0] == hash && is_recent(words[1]);
}

}  // namespace gabion::sync
