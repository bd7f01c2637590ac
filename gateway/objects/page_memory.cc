#include "gateway/objects/page_memory.h"

#include <concepts>

#include "gateway/limits/limiter.h"
#include "metadata/metadata.h"
#include "metadata/tree.pb.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kEstimatedEntryBytes = 2 * KiB;
// Enough for 10,000 ordinary keys. A higher estimate would let too few small listings run at once.
constexpr std::size_t kEstimatedPageBytesMax = 8 * MiB;
// A parsed message with its submessages and strings, beyond its encoded size.
constexpr std::size_t kParsedMessageBytes = 768;
constexpr std::size_t kEntryTextBytes = 400;  // without its names
constexpr std::size_t kEscapedCharBytes = 6;  // "&quot;"

Failure no_response_memory() { return {s3::kSlowDown, http::kNoResponseMemory}; }

template <std::derived_from<metadata::ListedObject> Listed>
std::size_t entry_bytes(const Listed& object) {
  const std::size_t link = object.link ? memory_of(*object.link) : 0;
  return sizeof(object) + memory_of(object.key) + 2 * object.content_type.size() + link;
}

std::size_t entry_bytes(const std::string& name) { return memory_of(name); }
std::size_t entry_bytes(const google::protobuf::MessageLite& message) { return memory_of(message); }

template <class Entries>
std::size_t bytes_of_entries(const Entries& entries) {
  std::size_t bytes = 0;
  for (const auto& entry : entries) bytes += entry_bytes(entry);
  return bytes;
}

task<Outcome<>> grow_hold(const Call& call, http::ResponseHold& hold, std::size_t bytes, http::ResponseUse use) {
  if (bytes <= hold.bytes() || hold.resize(bytes, use)) co_return Outcome<>();
  limits::Permit* const permit = call.state.permit;
  if (permit != nullptr) permit->rest();
  const auto grown = co_await hold.wait_to_grow(bytes, use);
  if (permit != nullptr) permit->go_on();
  if (!grown) co_return no_response_memory();
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> reserve_for_response(const Call& call, http::ResponseHold& hold, std::size_t bytes, http::ResponseUse use) {
  const std::size_t before = hold.bytes();
  CO_CHECK(co_await grow_hold(call, hold, bytes, use));
  if (use != http::ResponseUse::estimate) co_return Outcome<>();
  // An estimate may be granted on trial, which must not last while a client reads.
  (void)hold.resize(before, http::ResponseUse::page);
  co_return co_await grow_hold(call, hold, bytes, http::ResponseUse::page);
}

task<Outcome<>> reserve_entries(const Call& call, std::size_t entries) {
  const std::size_t bytes = std::min(entries * kEstimatedEntryBytes, kEstimatedPageBytesMax);
  return grow_hold(call, call.state.page_memory, bytes, http::ResponseUse::estimate);
}

Outcome<> count_for_response(http::ResponseHold& hold, std::size_t bytes) {
  if (!hold.resize(bytes)) return no_response_memory();
  return {};
}

Outcome<> count_kept_pages(const Call& call, std::size_t bytes) {
  if (bytes <= call.state.page_memory.bytes()) return {};
  return count_for_response(call.state.page_memory, bytes);
}

std::size_t memory_of(std::string_view name) {
  const auto may_be_escaped = [](unsigned char c) { return c < '-' || c == '<' || c == '>' || c == '\\' || c > '~'; };
  const auto escaped = static_cast<std::size_t>(std::ranges::count_if(name, may_be_escaped));
  return kEntryTextBytes + 2 * name.size() + (kEscapedCharBytes - 1) * escaped;
}

std::size_t memory_of(const google::protobuf::MessageLite& entry) {
  return kParsedMessageBytes + kEntryTextBytes + 2 * entry.ByteSizeLong();
}

std::size_t memory_of(const metadata::ObjectPage& page) {
  return bytes_of_entries(page.objects) + bytes_of_entries(page.common_prefixes);
}

std::size_t memory_of(const metadata::VersionPage& page) {
  return bytes_of_entries(page.versions) + bytes_of_entries(page.common_prefixes);
}

std::size_t memory_of(const metadata::UploadPage& page) {
  return bytes_of_entries(page.uploads) + bytes_of_entries(page.common_prefixes);
}

std::size_t memory_of(const metadata::PartPage& page) { return bytes_of_entries(page.parts); }

std::size_t memory_of(const metadata::TreePage& page) {
  return bytes_of_entries(page.entries()) + bytes_of_entries(page.changes());
}

std::size_t memory_of(const std::vector<metadata::Bucket>& page) { return bytes_of_entries(page); }

}  // namespace gabion::gateway::objects
