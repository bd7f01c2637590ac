#include "gateway/http/form_reader.h"

#include <algorithm>
#include <utility>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

constexpr std::size_t kBoundaryMax = 70;  // RFC 2046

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

// A delimiter has '\r' at its beginning and nowhere else. So what turns out not to be one is content as a whole, and the next one
// begins no earlier than behind it.
ByteView FormReader::read_content(ByteView& input) {
  const std::string_view delimiter = delimiter_, text = as_text(input);
  if (matched_ > 0) {
    const std::string_view rest = delimiter.substr(matched_);
    const auto same =
        static_cast<std::size_t>(std::mismatch(rest.begin(), rest.end(), text.begin(), text.end()).first - rest.begin());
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

FormReader::Head FormReader::read_head(ByteView& input) {
  while (!input.empty()) {
    head_.push_back(static_cast<char>(input.front()));
    input = input.subspan(1);
    if (head_.size() > kHeadBytesMax) return Head::malformed;
    if (head_ == "--") return Head::end_of_form;
    if (head_.ends_with("\r\n\r\n")) return begin_part();
  }
  return Head::incomplete;
}

FormReader::Head FormReader::begin_part() {
  part_ = Part();
  for (const std::string_view line : split(head_, '\n')) {
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, colon), value = line.substr(colon + 1, line.size() - colon - 2);
    if (equals_ignoring_case(name, "content-disposition")) {
      part_.name = find_parameter(value, "name").value_or("");
      part_.file_name = find_parameter(value, "filename");
    } else if (equals_ignoring_case(name, "content-type")) {
      part_.content_type = trim(value);
    } else if (equals_ignoring_case(name, "content-encoding")) {
      part_.content_encoding = trim(value);
    }
  }
  head_.clear();
  at_delimiter_ = false;
  return part_.name.empty() ? Head::malformed : Head::part;
}

}  // namespace gabion::gateway::http
