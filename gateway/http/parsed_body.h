// Collects a request body that will be parsed as a whole (XML, JSON or a form), and counts its text and the parser's tree against
// the memory budget. Every handler that buffers a body uses this. For one request, on its task.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

// A body up to this size is part of the connection's own memory, like the request head, and never waits for the budget. Small
// administrative requests therefore still work when the budget is exhausted.
inline constexpr std::size_t kUncountedBodyBytes = 4 * KiB;

// An upper estimate of the memory that parsing `text` takes, besides the text itself.
std::size_t parse_tree_bytes(std::string_view text);

class ParsedBody {
 public:
  // `exchange` must outlive this object.
  ParsedBody(Exchange& exchange, std::size_t limit) : exchange_(exchange), limit_(limit) {}

  // too_large: the body exceeds the limit. exhausted: the memory did not become available in time.
  task<Result<void>> append(ByteView piece);
  // Returns the body once there is memory to parse it. exhausted as above.
  task<Result<std::string>> finish();

 private:
  Exchange& exchange_;
  const std::size_t limit_;
  std::string text_;
};

// Reads the whole body of `exchange` through a ParsedBody.
task<Result<std::string>> read_parsed_body(Exchange& exchange, std::size_t limit);

}  // namespace gabion::gateway::http
