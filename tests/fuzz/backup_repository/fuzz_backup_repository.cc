// Any bytes as a file of a backup repository, as the plaintext of one, or as a retention are refused or understood.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "maintenance/backup/repository/care.h"
#include "maintenance/backup/repository/catalogue.h"
#include "maintenance/backup/repository/frames.h"
#include "maintenance/backup/repository/unlock.h"

namespace {

using namespace gabion;
using namespace gabion::repository;

void check_page(std::string_view text) {
  const auto page = parse_page(Bytes::copy_of(text));
  if (!page) return;
  const std::string filter = make_filter(*page);
  std::string again;
  for (const Record& record : page->records) {
    append_record(again, record.key, record.value);
    GABION_CHECK(may_contain(filter, record.key), "a filter knows each of its keys");
    const auto key = parse_row_key(record.key);
    const auto row = parse_row(record.key, record.value);
    if (row) GABION_CHECK(key && encode_row_key(*row, key->scan) == record.key, "a row has one key");
  }
  GABION_CHECK(again == text, "a page has one encoding");
}

// A frame that is authentic, and says that `text` is compressed.
std::string compressed_frame(std::string_view text) {
  std::string frame(kFrameHeader + text.size() + kTagBytes, '\0');
  store_le(frame.data(), static_cast<std::uint32_t>(text.size() + kTagBytes) | 1U << 31);
  const MutableBytes out = std::as_writable_bytes(std::span(frame));
  const SecretKey derived = SecretKey::from_raw(hmac_sha256(as_text(SecretKey().view()), "name")).value();
  Aead(derived).seal(Nonce(), out.first(kFrameHeader), as_bytes(text), out.subspan(kFrameHeader));
  return frame;
}

void check_frames(std::string_view text) {
  FrameKey key(SecretKey(), "name");
  GABION_CHECK(!key.open(7, as_bytes(text), kContentFrameMax), "a frame cannot be forged");
  const auto opened = key.open(1, as_bytes(key.seal(1, text)), text.size());
  GABION_CHECK(opened && opened->text() == text, "a frame gives its plaintext back");
  const auto expanded = key.open(0, as_bytes(compressed_frame(text)), kContentFrameMax);
  GABION_CHECK(!expanded || expanded->size() <= kContentFrameMax, "decompression is bounded");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_page(text);
  check_frames(text);
  if (const auto id = parse_format(text)) GABION_CHECK(format_text(*id) == text, "a format file has one form");
  if (const auto unlock = parse_unlock(text)) GABION_CHECK(unlock->log2_n() <= 20, "the cost of scrypt is bounded");
  if (const auto keep = parse_keep(text)) GABION_CHECK(kept_until(*keep, 1) >= 1, "a retention does not overflow");
  if (generation_of(text)) GABION_CHECK(text.find('/') == std::string_view::npos, "the name of a head is no path");
  if (const auto location = parse_location(text)) {
    GABION_CHECK(location->directory.empty() != location->bucket.empty(), "a location is a directory or a bucket");
  }
  return 0;
}
