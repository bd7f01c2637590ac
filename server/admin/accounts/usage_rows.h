// The items of a usage report, one period after the other. The metadata and the books must outlive it.
#pragma once

#include "gateway/usage/report.h"
#include "server/admin/accounts/usage_documents.h"
#include "server/admin/item_stream.h"

namespace gabion::serve {

class UsageRows final : public ItemStream {
 public:
  // Names the last item of a page: items are ordered by these members.
  struct Position {
    std::uint64_t hour = 0;
    std::string tenant;
    std::uint64_t bucket = 0;
    bool operator<=(const Position& other) const {
      return std::tie(hour, tenant, bucket) <= std::tie(other.hour, other.tenant, other.bucket);
    }
  };
  static Result<Position> parse_position(std::string_view text);

  UsageRows(gateway::usage::Reporter reporter, std::vector<std::uint64_t> borders, Position after, std::uint64_t limit);

  task<Result<boost::json::array>> next() override;
  void add_last_members(boost::json::object& response) const override;

 private:
  gateway::usage::Reporter reporter_;
  const std::vector<std::uint64_t> borders_;
  Position last_;
  std::uint64_t left_;  // of the page
  std::size_t next_period_ = 0, next_use_ = 0;
  std::vector<gateway::usage::BucketUse> uses_;  // of the period before that
  bool has_more_ = false;
};

}  // namespace gabion::serve
