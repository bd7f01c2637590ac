// The parameters and the documents of account and container listings. Each value belongs to one request.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

struct ListingQuery {
  ListingQuery() = default;
  std::string_view type;  // the media type
  std::string prefix, delimiter;
  std::string after, before;  // exclusive bounds; empty: none
  bool reverse = false;
  std::size_t limit = 0;
};

// 412 for a limit above the maximum, 406 for a format that is not available. Listings of `versions` exist only in JSON.
Outcome<ListingQuery> read_listing_query(const Request& request, bool versions);

// Writes a listing straight into one string. Field names and tags are literals.
class ListingWriter {
 public:
  // `root` is "account" or "container".
  ListingWriter(std::string_view type, std::string_view root, std::string_view name);

  void reserve(std::size_t entries);
  std::size_t entries() const { return entries_; }
  std::size_t bytes() const { return out_.size(); }
  void subdir(std::string_view name);
  // Returns whether the format has fields. If so, add them and call end_entry().
  bool begin_entry(std::string_view name);
  void text(std::string_view field, std::string_view value);
  void number(std::string_view field, std::uint64_t value);
  void time(std::string_view field, WallMicros at);
  void flag(std::string_view field, bool value);
  void end_entry();
  bool is_json() const { return format_ == Format::json; }

  // Sends the listing, or 204 for a HEAD request and for empty text. The writer is used up.
  task<Outcome<>> respond(Request& request);

 private:
  enum class Format { plain, json, xml };
  void open_field(std::string_view field);
  void close_field(std::string_view field);

  const std::string_view type_, root_, entry_tag_;
  const Format format_;
  std::string out_;
  std::size_t entries_ = 0;
};

}  // namespace gabion::gateway::swift
