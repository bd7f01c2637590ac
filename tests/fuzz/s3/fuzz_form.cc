// Any bytes as the body of an upload from an HTML form, in pieces: the parser refuses them or finds the same fields and file
// however they are cut, and keeps to its bounds. Any bytes as a policy document, too.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/encoding.h"
#include "gateway/s3/web/form_parser.h"
#include "gateway/s3/web/form_policy.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::s3;

std::string read_form(std::string_view body, std::size_t piece) {
  FormParser parser("b");
  std::string out, file;
  bool in_file = false;
  while (!body.empty()) {
    ByteView input = as_bytes(body.substr(0, piece));
    body.remove_prefix(input.size());
    if (!in_file) {
      const auto complete = parser.read_fields(input);
      if (!complete) return std::string(complete.error().code->name);
      in_file = *complete;
    }
    while (in_file && !input.empty() && !parser.ended()) file += as_text(parser.read_file(input));
  }
  std::size_t bytes = 0;
  for (const auto& field : parser.fields().headers) {
    bytes += field.name.size() + field.value.size();
    out.append(field.name).append("\0", 1).append(field.value).append("\0", 1);
  }
  GABION_CHECK(bytes <= kFormFieldsBytesMax, "what is kept is bounded");
  return out + parser.file_name() + (parser.ended() ? " ended " : " open ") + file;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view body(reinterpret_cast<const char*>(data + 1), size - 1);
  if (data[0] == 0) {
    gateway::http::RequestHead fields;
    fields.headers = {{"key", "a"}, {"bucket", "b"}};
    (void)check_form_policy(base64_encode(as_bytes(body)), fields, 0);
    return 0;
  }
  GABION_CHECK(read_form(body, data[0]) == read_form(body, body.size() + 1), "how a form is cut does not matter");
  return 0;
}
