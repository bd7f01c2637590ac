#include "gateway/usage/stock_sums.h"

#include <algorithm>

#include "gateway/usage/books.h"

namespace gabion::gateway::usage {
namespace {

using SignedSum = __int128;

// The sum at any time, if the bytes of a page were there all along.
struct SumLine {
  SignedSum at(WallMicros time) const {
    return static_cast<SignedSum>(byte_us_of(stored)) + SignedSum{stored.bytes()} * (SignedSum{time} - page_time);
  }
  const StoredClass& stored;
  WallMicros page_time;
};

// `changed`: the bucket's last change; 0 if that is not known. Until `quiet`, pages were left out only while nothing changed.
SignedSum sum_between(const SumLine& earlier, const SumLine& later, WallMicros changed, WallMicros quiet, WallMicros at) {
  const SignedSum least = earlier.at(earlier.page_time);
  const WallMicros exact_from = changed == 0 ? later.page_time : std::min(changed, later.page_time);
  const SignedSum most = std::max(least, later.at(std::max(at, exact_from)));
  if (at >= exact_from) return most;
  const SignedSum carried = earlier.at(std::min(at, quiet));
  if (at <= quiet) return std::min(carried, most);
  // With one change in between, the two lines meet at its time.
  const bool has_grown = later.stored.bytes() > earlier.stored.bytes();
  const SignedSum guess = has_grown ? std::max(earlier.at(at), later.at(at)) : std::min(earlier.at(at), later.at(at));
  return std::min(std::max(guess, carried), most);
}

}  // namespace

unsigned __int128 byte_us_of(const StoredClass& stored) {
  return static_cast<unsigned __int128>(stored.byte_us_high()) << 64 | stored.byte_us_low();
}

void set_byte_us(StoredClass& stored, unsigned __int128 sum) {
  stored.set_byte_us_high(static_cast<std::uint64_t>(sum >> 64));
  stored.set_byte_us_low(static_cast<std::uint64_t>(sum));
}

const StoredBucket& bucket_in(const StockPage& page, std::uint64_t bucket) {
  const auto is_before = [bucket](const StoredBucket& each) { return each.bucket() < bucket; };
  const auto found = std::partition_point(page.buckets().begin(), page.buckets().end(), is_before);
  return found != page.buckets().end() && found->bucket() == bucket ? *found : StoredBucket::default_instance();
}

const StoredClass& class_in(const StoredBucket& bucket, std::string_view name) {
  for (const StoredClass& stored : bucket.classes()) {
    if (stored.name() == name) return stored;
  }
  return StoredClass::default_instance();
}

StockPage carried_forward(StockPage page, WallMicros at) {
  for (StoredBucket& bucket : *page.mutable_buckets()) {
    for (StoredClass& stored : *bucket.mutable_classes()) {
      set_byte_us(stored, static_cast<unsigned __int128>(SumLine{stored, page.time_us()}.at(at)));
    }
  }
  page.set_time_us(at);
  return page;
}

StockPage stock_between(const StockPage& earlier, const StockPage& later, WallMicros at) {
  const WallMicros quiet = std::max(earlier.time_us(), earlier.holds_until_hour() * kHour);
  StockPage page = later;
  page.set_time_us(at);
  for (StoredBucket& bucket : *page.mutable_buckets()) {
    const StoredBucket& before = bucket_in(earlier, bucket.bucket());
    const bool is_as_later = bucket.changed_us() != 0 && bucket.changed_us() <= at;
    if (bucket.name().empty()) bucket.set_name(before.name());
    for (StoredClass& stored : *bucket.mutable_classes()) {
      const StoredClass& was = class_in(before, stored.name());
      const SignedSum sum = sum_between({was, earlier.time_us()}, {stored, later.time_us()}, bucket.changed_us(), quiet, at);
      set_byte_us(stored, static_cast<unsigned __int128>(sum));
      stored.clear_upload_bytes();
      if (is_as_later) continue;
      stored.set_bytes(was.bytes());
      stored.set_objects(was.objects());
    }
  }
  return page;
}

void raise_to(const StockPage& earlier, StockPage& page) {
  for (StoredBucket& bucket : *page.mutable_buckets()) {
    const StoredBucket& before = bucket_in(earlier, bucket.bucket());
    for (StoredClass& stored : *bucket.mutable_classes()) {
      set_byte_us(stored, std::max(byte_us_of(stored), byte_us_of(class_in(before, stored.name()))));
    }
  }
}

}  // namespace gabion::gateway::usage
