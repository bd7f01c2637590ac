#include "server/notices/mail.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/characters.h"
#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kSubjectMax = 200, kProblemInSubjectMax = 90, kMailTextMax = 64 * KiB, kEncodedWordBytes = 39,
                      kBase64Line = 76;

std::string clean_text(std::string_view text, std::size_t bytes, bool keeps_lines) {
  constexpr std::string_view kCut = "...";
  std::string out;
  for (Character next; !text.empty(); text.remove_prefix(next.bytes)) {
    next = first_character(text);
    std::string_view piece = text.substr(0, next.bytes);
    if (!next.valid || (next.is_control() && !(keeps_lines && next.code == '\n'))) piece = kReplacementCharacter;
    if (out.size() + piece.size() + kCut.size() > bytes) return out.append(kCut);
    out += piece;
  }
  return out;
}

std::string encoded_words(std::string_view text, std::string_view fold) {
  std::string out;
  while (!text.empty()) {
    std::size_t size = 0;
    while (size < text.size() && size + 4 <= kEncodedWordBytes) size += first_character(text.substr(size)).bytes;
    out += fmt::format("{}=?UTF-8?B?{}?=", out.empty() ? "" : fold, base64_encode(as_bytes(text.substr(0, size))));
    text.remove_prefix(size);
  }
  return out;
}

// In base64, no line is too long, begins with a dot or looks like a boundary.
std::string mime_part(std::string_view headers, std::string_view content) {
  std::string out = fmt::format("{}\r\nContent-Transfer-Encoding: base64\r\n\r\n", headers);
  const std::string encoded = base64_encode(as_bytes(content));
  for (std::size_t at = 0; at < encoded.size(); at += kBase64Line) out.append(encoded, at, kBase64Line).append("\r\n");
  return out;
}

std::string mime_parts(std::string_view kind, std::string_view first, std::string_view second) {
  return fmt::format("Content-Type: multipart/{0}; boundary=\"=_{0}\"\r\n\r\n--=_{0}\r\n{1}--=_{0}\r\n{2}--=_{0}--\r\n", kind,
                     first, second);
}

std::string mail_body(const Mail& mail) {
  std::string text, html = R"(<p><img src="cid:logo" alt="" height="48"></p><p>)";
  const std::string content = plain_text(mail.text, kMailTextMax), link = one_line(mail.link), footer = one_line(mail.footer);
  for (const std::string_view line : split(content, '\n')) {
    text.append(line).append("\r\n");
    html.append(escape_markup(line)).append("<br>");
  }
  if (!link.empty()) text += "\r\n" + link + "\r\n";
  if (!footer.empty()) text += "\r\n" + footer + "\r\n";
  html += fmt::format(R"(</p><p><a href="{0}">{0}</a></p><p><small>{1}</small></p>)", escape_markup(link), escape_markup(footer));
  std::string plain = mime_part("Content-Type: text/plain; charset=utf-8", text);
  if (mail.logo.empty()) return plain;
  const std::string logo = mime_part("Content-Type: image/png\r\nContent-ID: <logo>\r\nContent-Disposition: inline", mail.logo);
  return mime_parts("alternative", plain, mime_parts("related", mime_part("Content-Type: text/html; charset=utf-8", html), logo));
}

std::string item_label(const AlarmMessage::Item& item) {
  const std::string kind = item.is_error() ? "error" : "warning";
  switch (item.state()) {
    case AlarmMessage::BEGAN: return "New " + kind;
    case AlarmMessage::WORSE: return "Worse " + kind;
    case AlarmMessage::ENDED: return "Resolved";
    case AlarmMessage::TEST: return "Test";
    default: return "Open " + kind;
  }
}

// While data is at risk, it names what is still open rather than what has ended.
std::string alarm_title(const AlarmMessage& message) {
  const AlarmMessage::Item& first = message.items(0);
  if (!message.data_at_risk() || first.state() != AlarmMessage::ENDED) {
    return fmt::format("{}{}: {}", message.data_at_risk() ? "DATA AT RISK. " : "", item_label(first),
                       one_line(first.message(), kProblemInSubjectMax));
  }
  const auto open = std::ranges::find(message.items(), AlarmMessage::OPEN, &AlarmMessage::Item::state);
  return "DATA AT RISK. Still open: " +
         one_line(open != message.items().end() ? open->message() : message.safety(), kProblemInSubjectMax);
}

}  // namespace

std::string one_line(std::string_view text, std::size_t bytes) { return clean_text(text, bytes, false); }

std::string plain_text(std::string_view text, std::size_t bytes) { return clean_text(text, bytes, true); }

std::string header_text(std::string_view text, std::string_view fold) {
  std::string line = one_line(text, kSubjectMax);
  const bool is_plain = line.find("=?") == line.npos && std::ranges::all_of(line, [](char c) { return c >= ' ' && c <= '~'; });
  return is_plain ? line : encoded_words(line, fold);
}

std::string format_mail(const Mail& mail, std::string_view from, const std::vector<std::string>& to, std::string_view id,
                        WallMicros now) {
  std::string date = http_date(now);
  date.replace(date.rfind(' ') + 1, date.npos, "+0000");
  return fmt::format(
      "From: {} <{}>\r\nTo: <{}>\r\nSubject: {}\r\nDate: {}\r\nMessage-ID: <{}{}>\r\nAuto-Submitted: auto-generated\r\n"
      "MIME-Version: 1.0\r\n{}",
      encoded_words(one_line(mail.sender, kSubjectMax), "\r\n "), from, fmt::join(to, ">,\r\n <"),
      header_text(mail.subject, "\r\n "), date, id, from.substr(from.find('@')), mail_body(mail));
}

std::string_view severity_of(const AlarmMessage& message) {
  std::string_view out = "ok";
  for (const AlarmMessage::Item& item : message.items()) {
    if (item.state() == AlarmMessage::ENDED || item.state() == AlarmMessage::TEST) continue;
    if (item.is_error()) return "error";
    out = "warning";
  }
  return out;
}

Mail alarm_mail(const AlarmMessage& message) {
  Mail out;
  if (!message.items().empty()) out.subject = fmt::format("[Gabion {}] {}", message.origin(), alarm_title(message));
  if (!message.safety().empty()) out.text = one_line(message.safety()) + "\n\n";
  for (const AlarmMessage::Item& item : message.items()) {
    out.text +=
        fmt::format("{}{}{}: {}\n", item_label(item), item.code().empty() ? "" : " ", item.code(), one_line(item.message()));
    if (item.state() != AlarmMessage::ENDED && item.state() != AlarmMessage::TEST) {
      out.text += "What to do: " + (item.action().empty() ? "nothing, unless it stays" : one_line(item.action())) + "\n";
    }
    out.text += "\n";
  }
  out.text += fmt::format("As of {}. For the present state, run: gabion admin status", http_date(message.time_us()));
  return out;
}

}  // namespace gabion::serve
