#include "maintenance/backup/repository/pages.h"

#include <algorithm>

namespace gabion::repository {
namespace {

constexpr std::size_t kRecordHeader = 8;
// About one false positive in 50,000 lookups.
constexpr std::size_t kFilterBytesPerKey = 3;
constexpr std::uint64_t kFilterProbes = 10;

std::size_t filter_bit(std::string_view key, std::uint64_t probe, std::size_t filter_bytes) {
  const auto first = load_le<std::uint64_t>(key.data() + kFilteredBytes - 16);
  const auto step = load_le<std::uint64_t>(key.data() + kFilteredBytes - 8);
  return ((first + probe * step) >> 32) % (8 * filter_bytes);
}

std::string cache_name(std::string_view file, std::uint32_t offset) {
  std::string name(file);
  append_be32(name, offset);
  return name;
}

std::size_t memory_of(const Page& page) {
  constexpr std::size_t kOverhead = 256;
  return page.plain.size() + page.records.capacity() * sizeof(Record) + kOverhead;
}

}  // namespace

std::size_t Page::lower_bound(std::string_view key) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(records, key, {}, &Record::key) - records.begin());
}

void append_record(std::string& page, std::string_view key, std::string_view value) {
  char header[kRecordHeader];
  store_le(header, static_cast<std::uint32_t>(key.size()));
  store_le(header + 4, static_cast<std::uint32_t>(value.size()));
  page.append(header, kRecordHeader).append(key).append(value);
}

Result<Page> parse_page(Bytes plain) {
  const auto malformed = [] { return Error(Errc::corrupt, "a page of records is malformed"); };
  Page page;
  page.plain = std::move(plain);
  std::string_view rest = page.plain.text();
  do {
    if (rest.size() < kRecordHeader) return malformed();
    const std::size_t key = load_le<std::uint32_t>(rest.data());
    const std::size_t value = load_le<std::uint32_t>(rest.data() + 4);
    rest.remove_prefix(kRecordHeader);
    if (key + value > rest.size()) return malformed();
    if (!page.records.empty() && page.records.back().key >= rest.substr(0, key)) return malformed();
    page.records.push_back({rest.substr(0, key), rest.substr(key, value)});
    rest.remove_prefix(key + value);
  } while (!rest.empty());
  return page;
}

std::string make_filter(const Page& page) {
  std::string filter(page.records.size() * kFilterBytesPerKey, '\0');
  for (const Record& record : page.records) {
    for (std::uint64_t probe = 0; probe < kFilterProbes && record.key.size() >= kFilteredBytes; ++probe) {
      const std::size_t bit = filter_bit(record.key, probe, filter.size());
      filter[bit / 8] = static_cast<char>(filter[bit / 8] | 1 << bit % 8);
    }
  }
  return filter;
}

bool may_contain(std::string_view filter, std::string_view key) {
  if (filter.empty() || key.size() < kFilteredBytes) return true;
  for (std::uint64_t probe = 0; probe < kFilterProbes; ++probe) {
    const std::size_t bit = filter_bit(key, probe, filter.size());
    if ((filter[bit / 8] & 1 << bit % 8) == 0) return false;
  }
  return true;
}

std::shared_ptr<const Page> PageCache::find(std::string_view file, std::uint32_t offset) {
  const auto place = places_.find(cache_name(file, offset));
  if (place == places_.end()) return nullptr;
  pages_.splice(pages_.begin(), pages_, place->second);
  return place->second->second;
}

void PageCache::add(std::string_view file, std::uint32_t offset, std::shared_ptr<const Page> page) {
  std::string name = cache_name(file, offset);
  if (places_.contains(name)) return;
  bytes_ += memory_of(*page);
  pages_.emplace_front(name, std::move(page));
  places_.emplace(std::move(name), pages_.begin());
  while (bytes_ > kBytes) {
    bytes_ -= memory_of(*pages_.back().second);
    places_.erase(pages_.back().first);
    pages_.pop_back();
  }
}

}  // namespace gabion::repository
