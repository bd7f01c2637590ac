// The text of mails and alarms. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

struct Mail {
  std::string subject, text;  // any bytes
  std::string link = {};      // follows the text
  std::string footer = {};
  std::string sender = "Gabion";
  std::string logo = {};  // a PNG file. With it, the mail also has an HTML part
};

// As RFC 5322 and MIME. The addresses have passed parse_mail_address(), and `id` is unique.
std::string format_mail(const Mail& mail, std::string_view from, const std::vector<std::string>& to, std::string_view id,
                        WallMicros now);

// One line of UTF-8 without control characters, of at most `bytes`.
std::string one_line(std::string_view text, std::size_t bytes = 1000);
// The same for several lines.
std::string plain_text(std::string_view text, std::size_t bytes);
// The value of a header in ASCII (RFC 2047), with `fold` between its words.
std::string header_text(std::string_view text, std::string_view fold);

// "ok", "warning" or "error", by the problems that are present.
std::string_view severity_of(const AlarmMessage& message);
Mail alarm_mail(const AlarmMessage& message);

}  // namespace gabion::serve
