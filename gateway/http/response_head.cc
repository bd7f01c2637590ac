#include "gateway/http/response_head.h"

#include <charconv>

#include "common/characters.h"
#include "common/markup.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::http {
namespace {

void append_number(std::string& out, std::uint64_t number) {
  char digits[20];
  const auto end = std::to_chars(digits, digits + sizeof digits, number).ptr;
  out.append(digits, end);
}

void append_line(std::string& out, std::string_view name, std::string_view value) {
  out.append(name).append(": ").append(value).append("\r\n");
}

}  // namespace

bool is_bodiless(int status) { return status == 204 || status == 304; }

void append_head(std::string& out, const ResponseHead& head) {
  out.append("HTTP/1.1 ");
  append_number(out, static_cast<std::uint64_t>(head.status));
  out.append(" ").append(reason_phrase(head.status)).append("\r\nServer: Gabion\r\n");
  append_line(out, "Date", head.date);
  append_line(out, "x-amz-request-id", head.request_id);
  append_line(out, "x-amz-id-2", head.host_id);
  out.append(head.headers);
  if (head.content_length && !is_bodiless(head.status)) {
    out.append("Content-Length: ");
    append_number(out, *head.content_length);
    out.append("\r\n");
  }
  if (!head.connection.empty()) append_line(out, "Connection", head.connection);
  out.append(head.last_headers).append("\r\n");
}

std::string error_document(std::string_view code, std::string_view message, std::string_view request_id,
                           std::string_view host_id) {
  std::string out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>";
  out.append(code).append("</Code><Message>").append(escape_markup(xml_characters(message)));
  out.append("</Message><RequestId>").append(request_id).append("</RequestId><HostId>").append(host_id);
  out.append("</HostId></Error>");
  return out;
}

}  // namespace gabion::gateway::http
