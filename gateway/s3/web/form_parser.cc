#include "gateway/s3/web/form_parser.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kBoundaryMax = 70;  // RFC 2046
constexpr std::string_view kFile = "file";
constexpr std::string_view kHeadEnd = "\r\n\r\n";
constexpr ErrorCode kMalformedForm{"MalformedPOSTRequest", 400,
                                   "The body of your POST request is not well-formed multipart/form-data."};
constexpr ErrorCode kFieldsTooLarge{"MaxPostPreDataLengthExceededError", 400,
                                    "Your POST request fields preceding the upload file were too large."};

// The value of a parameter in `form-data; name="key"; filename="C:\photos\me.jpg"`. Browsers write a quote inside as %22 or \".
std::optional<std::string> find_parameter(std::string_view header, std::string_view wanted) {
  std::size_t at = header.find(';');
  while (at != std::string_view::npos) {
    const auto equals = header.find('=', at);
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view name = trim(header.substr(at + 1, equals - at - 1));
    std::string value;
    at = equals + 1;
    if (at < header.size() && header[at] == '"') {
      for (++at; at < header.size() && header[at] != '"'; ++at) {
        if (header.substr(at).starts_with("\\\"")) ++at;
        value.push_back(header[at]);
      }
      at = header.find(';', at);
    } else {
      const auto end = header.find(';', at);
      value = trim(header.substr(at, end == std::string_view::npos ? end : end - at));
      at = end;
    }
    if (equals_ignoring_case(name, wanted)) return value;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> form_boundary(std::string_view content_type) {
  if (!equals_ignoring_case(trim(content_type.substr(0, content_type.find(';'))), "multipart/form-data")) return std::nullopt;
  auto boundary = find_parameter(content_type, "boundary");
  if (!boundary || boundary->empty() || boundary->size() > kBoundaryMax) return std::nullopt;
  if (boundary->find_first_of("\r\n") != std::string::npos) return std::nullopt;
  return boundary;
}

S3Result<> FormParser::count(std::size_t bytes) {
  used_ += bytes;
  if (used_ > kFormFieldsBytesMax) return S3Error(kFieldsTooLarge);
  return {};
}

// A delimiter has '\r' at its beginning and nowhere else. So what turns out not to be one is content as a whole, and the next one
// begins no earlier than behind it.
ByteView FormParser::read_content(ByteView& input) {
  const std::string_view delimiter = delimiter_, text = as_text(input);
  if (matched_ > 0) {
    const std::string_view rest = delimiter.substr(matched_);
    const auto same = static_cast<std::size_t>(
        std::mismatch(rest.begin(), rest.end(), text.begin(), text.end()).first - rest.begin());
    matched_ += same;
    input = input.subspan(same);
    at_delimiter_ = matched_ == delimiter.size();
    if (at_delimiter_) matched_ = 0;
    if (at_delimiter_ || input.empty()) return {};
    return as_bytes(delimiter.substr(0, std::exchange(matched_, 0)));
  }
  std::size_t end = text.find(delimiter);
  at_delimiter_ = end != std::string_view::npos;
  std::size_t taken = end + delimiter.size();
  if (!at_delimiter_) {
    const std::size_t tail = text.size() - std::min(text.size(), delimiter.size() - 1);
    const auto begin = text.substr(tail).rfind('\r');
    end = begin != std::string_view::npos && delimiter.starts_with(text.substr(tail + begin)) ? tail + begin : text.size();
    matched_ = text.size() - end;
    taken = text.size();
  }
  input = input.subspan(taken);
  return as_bytes(text.substr(0, end));
}

// The end of the delimiter's line and the headers of the part, up to the empty line behind them.
S3Result<> FormParser::read_head(ByteView& input) {
  while (!input.empty()) {
    head_.push_back(static_cast<char>(input.front()));
    input = input.subspan(1);
    TRY_OK(count(1));
    if (head_ == "--") return S3Error(kInvalidArgument, "POST requires exactly one file upload per request.")
                               .with("ArgumentName", std::string(kFile))
                               .with("ArgumentValue", "0");
    if (head_.ends_with(kHeadEnd)) return begin_part();
  }
  return {};
}

S3Result<> FormParser::begin_part() {
  constexpr std::string_view kDisposition = "content-disposition:";
  std::optional<std::string> name;
  for (const std::string_view line : split(head_, '\n')) {
    if (!to_lower(line.substr(0, kDisposition.size())).starts_with(kDisposition)) continue;
    const std::string_view header = line.substr(kDisposition.size(), line.size() - kDisposition.size() - 1);
    name = find_parameter(header, "name");
    file_name_ = find_parameter(header, "filename").value_or("");
  }
  if (!name || name->empty()) return S3Error(kMalformedForm);
  name_ = to_lower(*name);
  file_name_.erase(0, file_name_.find_last_of("/\\") + 1);
  head_.clear();
  state_ = name_ == kFile ? State::file : State::value;
  return {};
}

S3Result<bool> FormParser::read_fields(ByteView& input) {
  while (state_ != State::file) {
    if (input.empty()) return false;
    if (state_ == State::head) {
      TRY_OK(read_head(input));
      continue;
    }
    const ByteView piece = read_content(input);
    TRY_OK(count(piece.size()));
    value_.append(as_text(piece));
    if (!at_delimiter_) continue;
    if (!name_.empty()) fields_.headers.push_back({std::move(name_), std::move(value_)});
    name_.clear();
    value_.clear();
    at_delimiter_ = false;
    state_ = State::head;
  }
  return true;
}

ByteView FormParser::read_file(ByteView& input) {
  while (!input.empty() && !at_delimiter_) {
    const ByteView piece = read_content(input);
    if (!piece.empty()) return piece;
  }
  return {};
}

}  // namespace gabion::gateway::s3
