#include "gateway/audit/receivers.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/audit/record.h"

namespace gabion::gateway::audit {
namespace {

constexpr Duration kConnectTime = std::chrono::seconds(5);
constexpr Duration kAnswerTime = std::chrono::seconds(10);
constexpr int kPriority = 13 * 8 + 6;

}  // namespace

task<Result<void>> Webhook::send(std::string lines) {
  curl::Request request;
  request.url = url_;
  request.time = kConnectTime + kAnswerTime;
  request.method = "POST";
  request.headers.push_back({"Content-Type", "application/x-ndjson"});
  if (!authorization_.empty()) request.headers.push_back({"Authorization", authorization_});
  request.body = std::move(lines);
  request.response_max = 0;  // the status says it all
  CO_TRY(const curl::Response response, co_await transport_.fetch(std::move(request)));
  if (response.status < 300) co_return Result<void>();
  co_return Error(response.status == 413 ? Errc::too_large : Errc::unavailable, fmt::format("it answered {}", response.status));
}

std::string syslog_message(std::string_view host, std::string_view line) {
  const auto record = parse_record(line);
  // RFC 5424 takes up to six digits of a second's fraction. "-" is nothing.
  const std::string_view time = find_text(line, "time").value_or("-");
  return fmt::format("<{}>1 {} {} gabion - {} - {}", kPriority, time, host, record ? record->type : "-", line);
}

std::vector<std::string> syslog_messages(std::string_view host, std::string_view lines) {
  std::vector<std::string> out;
  for (const std::string_view line : split(lines, '\n')) {
    if (!line.empty()) out.push_back(syslog_message(host, line));
  }
  return out;
}

task<Result<void>> SyslogStream::send(std::string lines) {
  std::string counted;
  for (const std::string& message : syslog_messages(host_, lines)) counted += fmt::format("{} {}", message.size(), message);
  CO_TRY(const auto stream, co_await dialer_.dial(clock_.now() + kConnectTime));
  stream->set_deadline(clock_.now() + kAnswerTime);
  const ByteView piece = as_bytes(counted);
  CO_CHECK(co_await stream->write_all(std::span(&piece, 1)));
  co_return co_await stream->finish();
}

}  // namespace gabion::gateway::audit
