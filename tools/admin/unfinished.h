// The note on unfinished uploads that follows a table of sizes. It goes to standard error, so that the table keeps its columns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/session.h"

namespace gabion::admin {

struct UnfinishedBytes {
  std::string place;  // such as a bucket's name
  std::optional<std::uint64_t> bytes;
};
// Names the largest. Nothing is printed if there are none, or with --json.
void note_unfinished(Session& session, std::vector<UnfinishedBytes> places);

// For items with `name` and `upload_bytes`.
template <class Item>
void note_unfinished_in(Session& session, const std::vector<Item>& items) {
  std::vector<UnfinishedBytes> places;
  places.reserve(items.size());
  for (const Item& item : items) places.push_back({item.name, item.upload_bytes});
  note_unfinished(session, std::move(places));
}

}  // namespace gabion::admin
