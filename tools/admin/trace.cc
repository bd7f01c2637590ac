// Live requests.
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/characters.h"
#include "common/rng.h"
#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/inspection.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr Duration kTracePoll = std::chrono::milliseconds(250);
constexpr std::uint64_t kStatusMax = 999;

std::optional<std::pair<std::uint64_t, std::uint64_t>> status_range(const std::string& typed) {
  const std::string text = to_lower(strip(typed));
  std::optional<std::uint64_t> least = parse_u64(text), most = least;
  if (text.size() == 3 && text.ends_with("xx")) {
    least = parse_u64(text.substr(0, 1) + "00");
    most = parse_u64(text.substr(0, 1) + "99");
  } else if (text.starts_with(">=")) {
    least = parse_u64(strip(std::string_view(text).substr(2)));
    most = kStatusMax;
  } else if (const std::size_t dash = text.find('-'); dash != std::string::npos) {
    least = parse_u64(text.substr(0, dash));
    most = parse_u64(text.substr(dash + 1));
  }
  if (!least || !most || *least < 100 || *least > *most || *most > kStatusMax) return std::nullopt;
  return std::pair(*least, *most);
}

Result<doc::TraceRequest> trace_question(const TraceWish& wish) {
  doc::TraceRequest request = wish.filters;
  SystemRng rng;
  request.listener = fmt::format("{:x}", rng.below(~std::uint64_t{0}));
  if (wish.errors || !wish.status.empty()) {
    const auto range = status_range(wish.errors ? ">=400" : wish.status);
    if (!range) return Error(Errc::invalid, fmt::format("--status: '{}' is not like 404, 5xx, 400-499 or >=500", wish.status));
    request.status_min = range->first;
    request.status_max = range->second;
  }
  if (!wish.slower_than.empty()) {
    const auto millis = parse_milliseconds(wish.slower_than);
    if (!millis) return Error(Errc::invalid, fmt::format("--slower-than: '{}' is not a time like 200ms or 2s", wish.slower_than));
    request.slower_than_micros = std::min(*millis, ~std::uint64_t{0} / 1000) * 1000;
  }
  return request;
}

std::string trace_line(const Session& session, const doc::TracedRequest& request) {
  const auto text = [](const std::optional<std::string>& value) { return or_dash(printable(value.value_or(""))); };
  const WallMicros start = request.start_micros;
  const std::string time = fmt::format("{}.{:03}Z", iso_date(start).substr(0, 19), start / 1000 % 1000);
  const std::string path = request.key ? text(request.bucket) + "/" + text(request.key) : text(request.bucket);
  const std::string principal = text(request.principal);
  const std::string user = request.tenant ? text(request.tenant) + "/" + principal.substr(principal.find_last_of(":/") + 1) : "-";
  const double millis = static_cast<double>(request.duration_micros) / 1000;
  if (!session.terminal.out_is_terminal) {
    return fmt::format("{}\t{}\t{}\t{}\t{}\t{}\t{:.1f}\t{}\t{}\t{}\t{}\t{}\t{}\n", time, text(request.node), request.status,
                       text(request.api), text(request.operation), path, millis, request.bytes_in, request.bytes_out, user,
                       text(request.source), text(request.request_id), text(request.error));
  }
  return fmt::format("{}  {:<3} {:3} {:>9.1f} ms {:>10}  {:<6} {:<22} {}  {} {}{}\n", time.substr(11), text(request.node),
                     request.status, millis, session.size(request.bytes_in + request.bytes_out), text(request.api),
                     text(request.operation), path, user, text(request.source), request.error ? "  " + text(request.error) : "");
}

}  // namespace

int trace_requests(Session& session, const TraceWish& wish) {
  const auto question = trace_question(wish);
  if (!question) return session.fail(Exit::usage, question.error().message);
  const TimePoint start = session.clock.now();
  std::uint64_t shown = 0;
  std::string silent;
  for (bool first = true;; first = false) {
    const auto answer = call(session, doc::kTrace, {}, *question);
    if (answer.exit == Exit::interrupted) break;
    if (answer.exit != Exit::ok) return session.fail(answer);
    if (first) session.note("tracing; Ctrl-C ends it\n");
    std::string lines;
    for (std::size_t i = 0; i < answer.value.items.size() && (wish.count == 0 || shown++ < wish.count); ++i) {
      lines += session.options.json ? printable_json(boost::json::serialize(answer.body.at("items").at(i))) + "\n"
                                    : trace_line(session, answer.value.items[i]);
    }
    session.terminal.out(lines);
    if (const std::uint64_t dropped = answer.value.dropped) {
      session.terminal.err(fmt::format("gabion admin: {} more requests were not shown; use a filter\n", dropped));
    }
    const std::string before = std::exchange(silent, joined(answer.value.silent_nodes, ", "));
    if (!silent.empty() && silent != before) session.terminal.err(fmt::format("gabion admin: no trace from {}\n", silent));
    if (silent.empty() && !before.empty()) session.terminal.err("gabion admin: the trace covers all nodes from now on\n");
    const auto seconds = static_cast<std::uint64_t>((session.clock.now() - start) / std::chrono::seconds(1));
    if ((wish.count != 0 && shown >= wish.count) || (wish.seconds != 0 && seconds >= wish.seconds))
      return static_cast<int>(Exit::ok);
    if (!session.client.pause(kTracePoll)) break;
  }
  return static_cast<int>(Exit::interrupted);
}

}  // namespace gabion::admin
