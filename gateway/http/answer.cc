#include "gateway/http/answer.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/http/grammar.h"

namespace gabion::gateway::http {
namespace {

constexpr std::size_t kHeadBytesMax = 16 * KiB;
constexpr std::string_view kBegin = "HTTP/1.";
constexpr ParserLimits kLimits;

Error malformed(std::string_view what) { return Error(Errc::invalid, fmt::format("the response is not HTTP/1.1: {}", what)); }

}  // namespace

std::string_view Answer::get(std::string_view name) const {
  const auto found = std::find_if(headers.begin(), headers.end(), [&](const Header& header) { return header.name == name; });
  return found == headers.end() ? std::string_view() : std::string_view(found->value);
}

AnswerReader::AnswerReader(std::size_t body_max) : body_max_(body_max), chunks_(kLimits) {}

Result<bool> AnswerReader::add(std::string_view received) {
  buffer_ += received;
  while (!in_body_) {
    // Whoever speaks something else may never send an empty line.
    if (!kBegin.starts_with(std::string_view(buffer_).substr(0, kBegin.size()))) return malformed("status line");
    const std::size_t end = buffer_.find("\r\n\r\n");
    if (end > kHeadBytesMax && buffer_.size() > kHeadBytesMax + 3) return malformed("the head is too long");
    if (end == std::string::npos) return false;
    answer_ = Answer();
    TRY_OK(read_head(std::string_view(buffer_).substr(0, end)));
    buffer_.erase(0, end + 4);
    in_body_ = answer_.status >= 200;  // others only announce the answer
  }
  return read_body();
}

Result<void> AnswerReader::read_head(std::string_view head) {
  const std::string_view status_line = head.substr(0, head.find("\r\n"));
  const auto status = status_line.size() < 12 || status_line[8] != ' ' ? std::nullopt : parse_u64(status_line.substr(9, 3));
  if (!status || *status < 100) return malformed("status line");
  answer_.status = static_cast<unsigned>(*status);
  head.remove_prefix(std::min(head.size(), status_line.size() + 2));
  while (!head.empty()) {
    const std::string_view line = head.substr(0, head.find("\r\n"));
    head.remove_prefix(std::min(head.size(), line.size() + 2));
    const std::string_view name = line.substr(0, line.find(':'));
    if (name.empty() || name.size() == line.size() || !std::all_of(name.begin(), name.end(), is_token_char) ||
        std::any_of(line.begin(), line.end(), is_control)) {
      return malformed("header");
    }
    answer_.headers.push_back({to_lower(name), std::string(trim(line.substr(name.size() + 1)))});
  }
  has_body_ = body_max_ != 0 && answer_.status != 204 && answer_.status != 304;
  if (!has_body_ || answer_.status < 200) return {};
  if (!answer_.get("content-encoding").empty()) return malformed("the response body has an encoding that was not requested");
  const std::string_view coding = answer_.get("transfer-encoding"), length = answer_.get("content-length");
  chunked_ = equals_ignoring_case(coding, "chunked");
  if (!chunked_ && !coding.empty()) return malformed("Transfer-Encoding");
  if (chunked_ || length.empty()) return {};
  length_ = parse_u64(length);
  if (!length_) return malformed("Content-Length");
  if (*length_ > body_max_) return Error(Errc::too_large, "the response is too long");
  return {};
}

Result<bool> AnswerReader::read_body() {
  if (!has_body_) return true;
  if (chunked_) return read_chunks();
  answer_.body.append(buffer_, 0, length_ ? *length_ - answer_.body.size() : std::string::npos);
  buffer_.clear();
  if (answer_.body.size() > body_max_) return Error(Errc::too_large, "the response is too long");
  return length_ && answer_.body.size() == *length_;
}

Result<bool> AnswerReader::read_chunks() {
  for (;;) {
    const BodyStep step = chunks_.next(as_bytes(buffer_));
    answer_.body += as_text(step.data);
    buffer_.erase(0, step.consumed);
    if (answer_.body.size() > body_max_) return Error(Errc::too_large, "the response is too long");
    if (step.outcome == Parse::failed) return malformed("chunk");
    if (step.outcome == Parse::done) return true;
    if (step.consumed == 0) return false;
  }
}

Result<void> AnswerReader::end() const {
  if (in_body_ && !chunked_ && !length_) return {};
  return Error(Errc::unavailable, "the server closed the connection before the end of its response");
}

}  // namespace gabion::gateway::http
