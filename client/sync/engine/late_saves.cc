#include "client/sync/engine/late_saves.h"

#include <fmt/format.h>

#include "client/sync/engine/departure_rule.h"
#include "client/sync/engine/vacated_keys.h"
#include "client/sync/names.h"
#include "client/sync/source.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Words of the form FILE:FOLDER:NAME:DIGEST:SIZE:SINCE, the newest first, with the name and the digest in hexadecimal.
constexpr const char* kLateSavesSetting = "late_saves";
constexpr std::size_t kLateSavesMax = 100;
constexpr WallMicros kLateSaveLifetime = 24 * 3'600'000'000ull;

struct LateSave {
  Key file = 0;
  Place place;
  std::string digest;
  std::uint64_t size = 0;
  WallMicros since = 0;
};

std::vector<LateSave> read_late_saves(const Tree& tree, WallMicros now) {
  std::vector<LateSave> saves;
  const std::string words = tree.store().setting(kLateSavesSetting);
  for (const std::string_view word : split(words, ' ')) {
    const auto parts = split(word, ':');
    const auto number = [&](std::size_t index) { return parse_u64(parts[index]).value_or(0); };
    if (parts.size() != 6 || number(5) + kLateSaveLifetime <= now) continue;
    saves.push_back({static_cast<Key>(number(0)),
                     {static_cast<Key>(number(1)), hex_decode(parts[2]).value_or("")},
                     hex_decode(parts[3]).value_or(""),
                     number(4),
                     number(5)});
  }
  return saves;
}

void guard_vacant_name(Tree& tree, const Place& place, WallMicros now) {
  const ItemPtr folder = tree.get(place.parent), next = tree.at(Side::local, place);
  if (!folder || (next && next->synced)) return;
  note_vacated_by_move(tree.store(), join_path(tree.shown_path(*folder), place.name), now);
}

}  // namespace

void expect_late_save(Tree& tree, const Item& file, WallMicros now) {
  if (file.local->is_moved_away) return note_vacated_by_move(tree.store(), tree.shown_path(file), now);
  if (!file.synced) return;
  std::vector<LateSave> saves = read_late_saves(tree, now);
  saves.insert(saves.begin(), {file.key, file.local->place, file.synced->digest, file.local->stamp.size, now});
  if (saves.size() > kLateSavesMax) saves.resize(kLateSavesMax);
  std::string words;
  for (const LateSave& save : saves) {
    words += fmt::format("{}:{}:{}:{}:{}:{} ", save.file, save.place.parent, hex_encode(as_bytes(save.place.name)),
                         hex_encode(as_bytes(save.digest)), save.size, save.since);
  }
  tree.store().set(kLateSavesSetting, words);
}

void guard_late_saves_like(Tree& tree, const Item& file, WallMicros now) {
  const Remote& remote = *file.remote;
  for (const LateSave& save : read_late_saves(tree, now)) {
    const bool is_unknown = remote.digest.empty() || is_stand_in(remote.digest) || is_stand_in(save.digest);
    const bool has_content = remote.size != 0 && (is_unknown ? remote.size == save.size : remote.digest == save.digest);
    const bool is_like = file.key == save.file || remote.place.name == save.place.name || has_content;
    if (!is_like || remote.place.parent == save.place.parent) continue;
    guard_vacant_name(tree, save.place, now);
    const ItemPtr next = tree.at(Side::local, save.place);
    if (next && next->kind == Kind::file && !next->synced) withhold_successor(tree, *next);
  }
}

void guard_late_saves_in(Tree& tree, Key leaving, WallMicros now) {
  for (const LateSave& save : read_late_saves(tree, now)) {
    if (save.file == leaving || tree.is_within(Side::local, save.place.parent, leaving)) guard_vacant_name(tree, save.place, now);
  }
}

}  // namespace gabion::sync
