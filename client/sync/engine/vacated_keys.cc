#include "client/sync/engine/vacated_keys.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr WallMicros kVacatedKeyLifetime = 3'600'000'000;

std::string hash_of_place(const Place& place) {
  return hex_encode(as_bytes(sha256(as_bytes(fmt::format("{}/{}", place.parent, place.name))))).substr(0, 16);
}

std::string vacated_slot(const std::string& hash) { return "vacated " + hash.substr(0, 4); }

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

}  // namespace gabion::sync
