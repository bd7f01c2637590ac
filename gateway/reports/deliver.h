// How reports get into the buckets that they are for. Plain functions.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <string>

#include "common/text.h"
#include "gateway/objects/delivery.h"

namespace gabion::gateway::reports {

// objects::deliver().
using Deliver = std::function<task<s3::S3Result<>>(Context ctx, objects::Delivery delivery)>;

// denied: the bucket does not take it, which may stay so. exhausted: not at this rate. All else passes.
inline Error delivery_error(const s3::S3Error& error) {
  if (error.code == &s3::kSlowDown) return Error(Errc::exhausted, error.message);
  const Errc code = error.code->status < 500 ? Errc::denied : Errc::unavailable;
  return Error(code, fmt::format("{}: {}", error.code->name, error.message));
}

// The pieces of a date (UTC), as names of reports are made of them.
struct DatePieces {
  explicit DatePieces(WallMicros at) : text(amz_date(at)) {}  // "20130524T104530Z"
  std::string text;
  std::string_view part(std::size_t from, std::size_t size) const { return std::string_view(text).substr(from, size); }
  std::string_view year() const { return part(0, 4); }
  std::string_view month() const { return part(4, 2); }
  std::string_view day() const { return part(6, 2); }
  std::string_view hour() const { return part(9, 2); }
  std::string_view minute() const { return part(11, 2); }
  std::string_view second() const { return part(13, 2); }
};

}  // namespace gabion::gateway::reports
