#include "server/admin/accounts/usage_rows.h"

#include <fmt/format.h>

#include "common/storage_classes.h"
#include "gateway/usage/lost_clusters.h"

namespace gabion::serve {
namespace {

namespace usage = gateway::usage;

constexpr std::size_t kUsageRowsAtOnce = 250;

doc::BucketUse use_json(const usage::BucketUse& use) {
  doc::BucketUse out;
  out.from = doc::Time{use.begins};
  out.to = doc::Time{use.ends};
  out.tenant = use.traffic.tenant();
  if (use.traffic.bucket() != 0) {
    out.bucket = use.bucket;
    out.bucket_id = usage::original_bucket_id(use.traffic.bucket());
  }
  for (const usage::UsedClass& used : use.classes) {
    doc::StoredUse& in = out.storage.emplace_back();
    in.class_ = class_text(used.name);
    in.byte_hours = static_cast<double>(used.byte_us) / static_cast<double>(usage::kHour);
    in.bytes = used.bytes;
    in.objects = used.objects;
    in.upload_bytes = used.upload_bytes;
  }
  out.reads = use.traffic.reads();
  out.writes = use.traffic.writes();
  out.deletes = use.traffic.deletes();
  out.bytes_in = use.traffic.bytes_in();
  out.bytes_out = use.traffic.bytes_out();
  return out;
}

}  // namespace

Result<UsageRows::Position> UsageRows::parse_position(std::string_view text) {
  const auto parts = split(text, '.');
  const auto hour = parts.size() == 3 ? parse_u64(parts[0]) : std::nullopt, bucket = hour ? parse_u64(parts[2]) : std::nullopt;
  if (!hour || !bucket) return Error(Errc::invalid, R"("after" must be "next" of the previous page)");
  return Position{*hour, std::string(parts[1]), *bucket};
}

UsageRows::UsageRows(usage::Reporter reporter, std::vector<std::uint64_t> borders, Position after, std::uint64_t limit)
    : reporter_(std::move(reporter)), borders_(std::move(borders)), last_(std::move(after)), left_(limit) {
  while (next_period_ + 2 < borders_.size() && borders_[next_period_] < last_.hour) ++next_period_;
}

task<Result<boost::json::array>> UsageRows::next() {
  boost::json::array items;
  while (items.size() < kUsageRowsAtOnce && !has_more_) {
    if (next_use_ == uses_.size()) {
      if (next_period_ + 1 == borders_.size()) break;
      uses_ = {};
      CO_TRY(uses_, co_await reporter_.period(borders_[next_period_], borders_[next_period_ + 1]));
      ++next_period_;
      next_use_ = 0;
      continue;
    }
    const usage::BucketUse& use = uses_[next_use_++];
    Position position{use.begins / usage::kHour, use.traffic.tenant(), use.traffic.bucket()};
    if (position <= last_) continue;
    has_more_ = left_ == 0;
    if (has_more_) break;
    items.push_back(doc::to_json(use_json(use)));
    last_ = std::move(position);
    --left_;
  }
  co_return items;
}

void UsageRows::add_last_members(boost::json::object& response) const {
  if (reporter_.stored_until() != 0) doc::add_member("stored_until", doc::Time{reporter_.stored_until()}, response);
  if (has_more_) response["next"] = fmt::format("{}.{}.{}", last_.hour, last_.tenant, last_.bucket);
}

}  // namespace gabion::serve
