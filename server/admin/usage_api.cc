#include "server/admin/usage_api.h"

#include <fmt/format.h>

#include "common/calendar.h"
#include "common/encoding.h"
#include "common/text.h"
#include "server/admin/admin_json.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

namespace usage = gateway::usage;
using boost::json::object;

constexpr std::string_view kUsagePrefix = "/admin/v1/";
constexpr std::string_view kTenants = "tenants/";
constexpr std::string_view kUsage = "/usage";

Result<WallMicros> time_in(const object& body, std::string_view name, WallMicros absent) {
  TRY(const std::string text, text_in(body, name));
  if (text.empty()) return absent;
  const auto time = parse_iso_date(text);
  if (!time) return Error(Errc::invalid, fmt::format("\"{}\" must be a time such as 2026-12-18T21:00:00Z", name));
  return *time;
}

Result<usage::Span> span_in(const object& body) {
  TRY(const std::string text, text_in(body, "by"));
  if (text.empty() || text == "month") return usage::Span::month;
  if (text == "day") return usage::Span::day;
  if (text == "hour") return usage::Span::hour;
  return Error(Errc::invalid, "\"by\" must be hour, day or month");
}

Result<usage::ReportQuestion> question_in(const object& body, WallMicros now) {
  usage::ReportQuestion question;
  TRY(question.bucket, text_in(body, "bucket"));
  TRY(question.from, time_in(body, "from", beginning_of_month(now)));
  TRY(question.to, time_in(body, "to", now));
  TRY(question.by, span_in(body));
  return question;
}

object use_json(const usage::BucketUse& use) {
  object out;
  out["from"] = iso_date(use.begins);
  out["to"] = iso_date(use.ends);
  out["tenant"] = use.traffic.tenant();
  if (use.traffic.bucket() != 0) {
    out["bucket"] = use.bucket;
    out["bucketId"] = use.traffic.bucket();
  }
  auto& storage = out["storage"].emplace_array();
  for (const usage::UsedClass& used : use.classes) {
    object in;
    in["class"] = used.name.empty() ? "STANDARD" : used.name;
    in["byteHours"] = static_cast<double>(used.byte_us) / static_cast<double>(usage::kHour);
    in["bytes"] = used.bytes;
    in["objects"] = used.objects;
    storage.push_back(std::move(in));
  }
  out["reads"] = use.traffic.reads();
  out["writes"] = use.traffic.writes();
  out["deletes"] = use.traffic.deletes();
  out["bytesIn"] = use.traffic.bytes_in();
  out["bytesOut"] = use.traffic.bytes_out();
  return out;
}

}  // namespace

std::optional<std::string> UsageApi::tenant_of(std::string_view path) {
  if (!path.starts_with(kUsagePrefix)) return std::nullopt;
  path.remove_prefix(kUsagePrefix.size());
  if (path == kUsage.substr(1)) return std::string();
  const bool is_of_one = path.starts_with(kTenants) && path.ends_with(kUsage) && path.size() > kTenants.size() + kUsage.size();
  if (!is_of_one) return std::nullopt;
  const std::string_view name = path.substr(kTenants.size(), path.size() - kTenants.size() - kUsage.size());
  if (name.find('/') != name.npos) return std::nullopt;
  auto decoded = percent_decode(name, Plus::literal);
  if (!decoded || decoded->empty()) return std::nullopt;
  return *std::move(decoded);
}

task<Result<object>> UsageApi::answer(Context ctx, std::string method, std::string path, object body) {
  if (method != "POST") co_return Error(Errc::invalid, fmt::format("method {} is not allowed for {}", method, path));
  usage::Books* const books = books_ ? books_() : nullptr;
  if (books == nullptr) co_return Error(Errc::unavailable, "this node is still starting");
  const WallMicros now = clock_.wall();
  CO_TRY(usage::ReportQuestion question, question_in(body, now));
  question.tenant = tenant_of(path).value_or("");
  object out = document("UsageReport");
  out["from"] = iso_date(question.from);
  out["to"] = iso_date(question.to);
  CO_TRY(const usage::Report report, co_await usage::report(metadata_, *books, ctx, std::move(question), now));
  out["storedUntil"] = iso_date(report.stored_until);
  auto& items = out["items"].emplace_array();
  for (const usage::BucketUse& use : report.uses) items.push_back(use_json(use));
  co_return out;
}

}  // namespace gabion::serve
