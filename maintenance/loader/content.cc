#include "maintenance/loader/content.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::loader {
namespace {

constexpr int kOpeningsMax = 3;  // without a byte in between

gateway::data::ObjectDigests digests_for(const Item& item) {
  metadata::Version version = item.version;
  if (item.opaque_etag) version.clear_etag();
  metadata::Manifest layout;
  layout.set_size(version.size());
  layout.mutable_parts()->Add(item.parts.begin(), item.parts.end());
  return {std::move(version), layout};
}

Error other_size(std::string_view how, std::uint64_t size) {
  return {Errc::corrupt, fmt::format("the content is {} than its {} bytes", how, size)};
}

}  // namespace

Content::Content(const Item& item, bool adds_checksum) : item_(item), digests_(digests_for(item)) {
  if (adds_checksum) added_.emplace(*gateway::s3::checksum_kind(metadata::CRC64NVME));
}

task<Result<Bytes>> Content::read_once() {
  if (!reader_) {
    CO_TRY(reader_, co_await item_.content(received_));
  }
  co_return co_await reader_->next();
}

task<Result<Bytes>> Content::read() {
  for (int opening = 1;; ++opening) {
    auto piece = co_await read_once();
    if (piece) co_return piece;
    reader_.reset();
    const Errc code = piece.error().code;
    if (opening == kOpeningsMax || (code != Errc::unavailable && code != Errc::deadline)) co_return piece;
  }
}

task<Result<void>> Content::prepare() {
  if (!unused_.empty()) co_return Result<void>();
  CO_TRY(held_, co_await read());
  if (held_.empty()) co_return other_size("shorter", item_.version.size());
  unused_ = held_.view();
  received_ += unused_.size();
  if (received_ > item_.version.size()) co_return other_size("longer", item_.version.size());
  digests_.update(unused_);
  if (added_) added_->update(unused_);
  co_return Result<void>();
}

task<Result<void>> Content::copy(gateway::data::Writer& writer, std::uint64_t length) {
  while (length != 0) {
    CO_CHECK(co_await prepare());
    const ByteView piece = unused_.first(std::min<std::uint64_t>(unused_.size(), length));
    CO_CHECK(co_await writer.append(piece));
    unused_ = unused_.subspan(piece.size());
    length -= piece.size();
  }
  co_return Result<void>();
}

task<Result<metadata::Checksum>> Content::finish() {
  // A source may verify itself at its end.
  if (reader_) {
    CO_TRY(const Bytes rest, co_await reader_->next());
    if (!rest.empty()) co_return other_size("longer", item_.version.size());
    reader_.reset();
  }
  const auto comparison = digests_.finish();
  if (comparison.match == gateway::data::ObjectDigests::Match::no) co_return Error(Errc::corrupt, comparison.reason);
  metadata::Checksum checksum = item_.version.checksum();
  if (added_) {
    checksum.set_algorithm(added_->kind().algorithm);
    checksum.set_value(added_->finish());
  }
  co_return checksum;
}

}  // namespace gabion::loader
