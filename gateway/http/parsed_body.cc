#include "gateway/http/parsed_body.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

// A tag makes up to two pugixml nodes of 64 bytes, the element and the text after it, and an entry in a list of children.
constexpr std::size_t kBytesPerTag = 144;
// An XML attribute, a form field, or a Boost.JSON value on the parser's stack and in its container.
constexpr std::size_t kBytesPerItem = 64;
// Strings are copied out of the text and then into the request's own structures.
constexpr std::size_t kStringCopies = 2;
// The densest input that parses, such as "<a/>x" or "0," repeated, stays below this factor.
constexpr std::size_t kExpansionMax = 34;

}  // namespace

std::size_t parse_tree_bytes(std::string_view text) {
  std::size_t bytes = kStringCopies * text.size();
  for (const char c : text) {
    if (c == '<')
      bytes += kBytesPerTag;
    else if (c == '=' || c == '&' || c == ',' || c == '[' || c == '{')
      bytes += kBytesPerItem;
  }
  return std::min(bytes, kExpansionMax * text.size());
}

task<Result<void>> ParsedBody::append(ByteView piece) {
  if (piece.size() > limit_ - text_.size()) co_return Error(Errc::too_large, "the body is longer than " + format_size(limit_));
  // The whole text is reserved in one step. Requests that grew piece by piece could each hold a part and wait for the others.
  if (text_.size() <= kUncountedBodyBytes && text_.size() + piece.size() > kUncountedBodyBytes) {
    const std::size_t expected = std::min<std::uint64_t>(exchange_.head().content_length.value_or(limit_), limit_);
    CO_CHECK(co_await exchange_.reserve_memory(BodyMemoryUse::text, expected));
    text_.reserve(expected);
  }
  text_.append(as_text(piece));
  co_return Result<void>();
}

task<Result<std::string>> ParsedBody::finish() {
  if (text_.size() > kUncountedBodyBytes) {
    CO_CHECK(co_await exchange_.reserve_memory(BodyMemoryUse::tree, parse_tree_bytes(text_)));
  }
  co_return std::move(text_);
}

task<Result<std::string>> read_parsed_body(Exchange& exchange, std::size_t limit) {
  ParsedBody body(exchange, limit);
  for (;;) {
    CO_TRY(const ByteView piece, co_await exchange.read_body());
    if (piece.empty()) co_return co_await body.finish();
    CO_CHECK(co_await body.append(piece));
  }
}

}  // namespace gabion::gateway::http
