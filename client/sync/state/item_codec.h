// The stored form of an Item. Pure functions. docs/design/sync.md describes the format.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "client/sync/item.h"

namespace gabion::sync {

// What the database has as columns, because it looks items up by them.
struct ItemColumns {
  Key key = 0;
  std::string_view id;
  Queue queue = Queue::none;
  Key remote_parent = 0;
  std::string_view remote_name;
  Key local_parent = 0;
  std::string_view local_name;
  std::uint64_t inode = 0;
};

// Everything else. A value that equals an earlier one of the item takes one byte, so an item in sync has each only once.
std::string encode_item(const Item& item);
// Empty if the bytes are malformed.
std::optional<Item> decode_item(const ItemColumns& columns, std::string_view bytes);

}  // namespace gabion::sync
