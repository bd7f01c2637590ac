// No address, name or text adds a line to the head of a mail, and no answer of a webhook breaks a line of the log.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/contact.h"
#include "server/notices/mail.h"
#include "server/notices/webhook.h"

namespace gabion::test {
namespace {

void check_notice_texts(const std::string& text) {
  const auto parsed = gateway::iam::parse_mail_address(text);
  const std::string address = parsed ? *parsed : "ann@example.com";
  const auto again = gateway::iam::parse_mail_address(address);
  GABION_CHECK(again && *again == address, "an address stays as it is");
  const std::string mail = serve::format_mail({text, text, text, text, text, text}, address, {address, address}, "id", 0);
  const auto lines = split(std::string_view(mail).substr(0, mail.find("\r\n\r\n")), '\n');
  const auto headers = std::ranges::count_if(lines, [](std::string_view line) { return !line.starts_with(' '); });
  GABION_CHECK(headers == (text.empty() ? 9 : 8), "the head has only its own fields");
  for (const std::string_view line : split(mail, '\n')) {
    GABION_CHECK(line.size() <= 998 && std::ranges::all_of(line, [](char c) { return c == '\r' || (c >= ' ' && c <= '~'); }),
                 "a mail has short lines of ASCII");
  }
  curl::Response response;
  response.status = 200;
  response.body = text;
  for (const std::string_view format : serve::kWebhookFormats) {
    const auto checked = serve::check_webhook_response(format, response);
    GABION_CHECK(checked || (is_valid_utf8(checked.error().message) && checked.error().message.find('\n') == std::string::npos),
                 "an answer is quoted as one line");
  }
  const auto beat = serve::check_heartbeat_response(response);
  GABION_CHECK(beat || is_valid_utf8(beat.error().message), "a heartbeat's answer is quoted as text");
}

}  // namespace
}  // namespace gabion::test

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gabion::test::check_notice_texts({reinterpret_cast<const char*>(data), size});
  return 0;
}
