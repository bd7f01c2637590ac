#include "gateway/objects/stamp.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"
#include "common/text.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kStampFieldMax = 64;

bool is_stamp_field(std::string_view text) {
  const auto is_digit = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); };
  return !text.empty() && text.size() <= kStampFieldMax && std::ranges::all_of(text, is_digit);
}

std::string hidden_number(const OpaqueIds& ids, std::uint64_t number) {
  std::string id;
  append_be64(id, number | std::uint64_t{OpaqueIds::kHidden} << 56);
  return ids.text(id);
}

}  // namespace

std::optional<Stamp> Stamp::parse(std::string_view text) {
  const auto fields = split(text, '.');
  if (fields.size() != 3 || !is_stamp_field(fields[1]) || !is_stamp_field(fields[2])) return std::nullopt;
  Stamp out;
  out.time = parse_u64(fields[0]).value_or(0);
  out.origin = fields[1];
  out.version = fields[2];
  if (out.time == 0) return std::nullopt;
  return out;
}

std::string Stamp::text() const { return fmt::format("{}.{}.{}", time, origin, version); }

Stamp stamp_of(const OpaqueIds& ids, std::uint64_t bucket, const metadata::Version& version) {
  constexpr std::uint64_t kNoSequence = std::uint64_t{1} << 62;  // so that an origin is never the text of a version id
  const bool is_replica = version.source().replica();
  Stamp out;
  out.time = version.modified_us();
  out.origin = is_replica ? version.source().origin() : hidden_number(ids, bucket | kNoSequence);
  out.version = is_replica ? version.source().version() : hidden_number(ids, version.sequence());
  return out;
}

bool is_later(const OpaqueIds& ids, const Stamp& a, const Stamp& b) {
  if (a.time != b.time || a.origin != b.origin) return a.time > b.time;
  const auto first = ids.parse(a.version), second = ids.parse(b.version);
  return first && second && *first > *second;
}

}  // namespace gabion::gateway::objects
