// The plaintext of a table's frames: pages of sorted records, Bloom filters, and a cache of both. Not thread-safe.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::repository {

struct Record {
  std::string_view key, value;
};

struct Page {
  Page() = default;
  Bytes plain;
  std::vector<Record> records;  // point into `plain`; none in a filter
  // The position of the first record whose key is not less than `key`.
  std::size_t lower_bound(std::string_view key) const;
};

// A record is: u32 length of the key | u32 length of the value | key | value.
void append_record(std::string& page, std::string_view key, std::string_view value);
// corrupt unless it has records, in strictly ascending order.
Result<Page> parse_page(Bytes plain);

// A filter knows a key by its first kFilteredBytes, the last 16 of which must be a hash.
inline constexpr std::size_t kFilteredBytes = 24;
std::string make_filter(const Page& page);
bool may_contain(std::string_view filter, std::string_view key);

// Drops the pages that were used least recently.
class PageCache {
 public:
  static constexpr std::size_t kBytes = 32 * MiB;

  std::shared_ptr<const Page> find(std::string_view file, std::uint32_t offset);
  void add(std::string_view file, std::uint32_t offset, std::shared_ptr<const Page> page);

 private:
  using Pages = std::list<std::pair<std::string, std::shared_ptr<const Page>>>;
  Pages pages_;  // the most recent first
  std::unordered_map<std::string, Pages::iterator> places_;
  std::size_t bytes_ = 0;
};

}  // namespace gabion::repository
