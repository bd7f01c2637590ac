#include "gateway/objects/rules/upload_lookup.h"

#include <array>

#include "common/encoding.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kUploadSecretBytes = 16;
constexpr std::size_t kUploadIdDigits = 2 * (sizeof(std::uint64_t) + kUploadSecretBytes);

}  // namespace

std::string new_upload_id(Clock& clock, Rng& rng) {
  std::string raw;
  append_be64(raw, clock.wall());
  std::array<std::byte, kUploadSecretBytes> secret;
  rng.fill(secret);
  raw.append(as_text(secret));
  return hex_encode(as_bytes(raw));
}

bool is_upload_id(std::string_view text) {
  return text.size() == kUploadIdDigits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

task<Outcome<metadata::PartPage>> find_part_page(const Backend& backend, const Call& call, const UploadRef& upload,
                                                 std::uint32_t after, std::size_t limit) {
  if (!is_upload_id(upload.id)) co_return no_such_upload(upload.id);
  const std::string key = call.bucket.full_key(upload.key);
  const ClusterWait wait(backend, call);
  auto page = co_await backend.metadata.list_parts(lookup_context(call), call.bucket.record.id(), key, upload.id, after, limit);
  if (page) page->upload.set_key(upload.key);
  if (!page && page.error().code == Errc::not_found) co_return no_such_upload(upload.id);
  co_return answered(call, std::move(page));
}

task<Outcome<metadata::Upload>> find_upload(const Backend& backend, const Call& call, const UploadRef& upload) {
  // No part has a number past the last, so the page holds the upload alone.
  CO_TRY(auto page, co_await find_part_page(backend, call, upload, kPartNumberMax, 1));
  co_return std::move(page.upload);
}

}  // namespace gabion::gateway::objects
