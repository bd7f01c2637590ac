#include "server/admin/accounts/usage_api.h"

#include <fmt/format.h>

#include <array>

#include "common/calendar.h"
#include "common/storage_classes.h"
#include "gateway/billing/bill.h"
#include "gateway/http/exchange.h"
#include "gateway/usage/closing.h"
#include "server/admin/accounts/price_history.h"
#include "server/admin/accounts/usage_rows.h"
#include "server/admin/admin_api.h"

namespace gabion::serve {
namespace {

namespace billing = gateway::billing;
namespace usage = gateway::usage;

constexpr std::size_t kReportsOfTenantMax = 8;
constexpr WallMicros kUsageSecond = 1'000'000;
constexpr WallMicros kClosingTime = 3 * kUsageSecond;  // after the hour, for all nodes to write down its last requests

struct UsageCall : AdminCall {  // the name is the tenant
  const UsageApi::Needs& needs;
  gateway::http::Shares& reporting;

  // Counts against the tenant that asks, for as long as it lives. nullptr: an operator asks.
  Result<std::shared_ptr<void>> take_turn() const {
    if (!sent.by) return std::shared_ptr<void>();
    auto share = std::make_shared<gateway::http::Shares::Share>(reporting, sent.head->peer);
    share->prove(sent.by->tenant);
    if (share->held() <= kReportsOfTenantMax) return std::shared_ptr<void>(std::move(share));
    return Error(Errc::exhausted, fmt::format("a tenant can have {} reports or bills made at once", kReportsOfTenantMax));
  }

  // A deleted tenant still has a last bill.
  task<Result<usage::Books*>> open_books() const {
    usage::Books* const books = needs.books ? needs.books() : nullptr;
    if (books == nullptr) co_return Error(Errc::unavailable, "this node is still starting");
    if (names.empty()) co_return books;
    CO_CHECK(co_await needs.directory.catch_up(ctx));
    if (needs.directory.has_tenant(name) || needs.directory.was_deleted(name)) co_return books;
    co_return Error(Errc::not_found, fmt::format("there is no tenant '{}'", name));
  }

  // A billing system asks on the hour. Returns the time after the wait.
  task<WallMicros> wait_for_closing(WallMicros end) const {
    const WallMicros now = needs.clock.wall();
    if (now + kUsageSecond >= end && now < end + kClosingTime) {
      co_await needs.clock.sleep(std::chrono::microseconds(end + kClosingTime - now));
    }
    co_return needs.clock.wall();
  }
};

// 23:59:59 is how people write the end of a day.
WallMicros hour_border(doc::Time time) {
  const WallMicros next = (time.micros / usage::kHour + 1) * usage::kHour;
  return next - time.micros <= kUsageSecond ? next : time.micros;
}

AdminResult report_usage(UsageCall& call) {
  boost::json::object filled;  // an empty text counts as an absent member
  for (const auto& member : call.body) {
    if (member.value() != "") filled[member.key()] = member.value();
  }
  CO_TRY(const doc::UsageQuery given, read_request<doc::UsageQuery>(filled));
  if (given.limit == std::uint64_t{0}) co_return Error(Errc::invalid, R"("limit" must be at least 1)");
  UsageRows::Position after;
  if (given.after) {
    CO_TRY(after, UsageRows::parse_position(*given.after));
  }
  CO_TRY(std::shared_ptr<void> turn, call.take_turn());
  CO_TRY(usage::Books* const books, co_await call.open_books());
  Clock& clock = call.needs.clock;
  usage::ReportQuestion question;
  question.tenant = call.name;
  question.bucket = given.bucket.value_or("");
  question.from = given.from ? hour_border(*given.from) : beginning_of_month(clock.wall());
  question.to = given.to ? hour_border(*given.to) : (clock.wall() / usage::kHour + 1) * usage::kHour;
  question.by = given.by == doc::UsagePeriod::hour  ? usage::Span::hour
                : given.by == doc::UsagePeriod::day ? usage::Span::day
                                                    : usage::Span::month;
  CO_TRY(std::vector<std::uint64_t> borders, usage::borders(question));
  const WallMicros begin = borders.front() * usage::kHour, end = borders.back() * usage::kHour;
  const WallMicros now = co_await call.wait_for_closing(end);
  doc::UsageReport out;
  out.from = doc::Time{begin};
  out.to = out.stored_until = doc::Time{std::clamp(now, begin, end)};
  if (end == beginning_of_month(end)) {
    CO_TRY(const std::string why, co_await usage::why_not_final(call.needs.metadata, *books, clock, call.ctx, end));
    out.final = why.empty();
    out.not_final_because = doc::text_if_set(why);
  }
  usage::Reporter reporter(call.needs.metadata, *books, call.ctx, std::move(question), now);
  *call.items = std::make_unique<UsageRows>(std::move(reporter), std::move(borders), std::move(after),
                                            given.limit.value_or(UINT64_MAX));
  (*call.items)->keeps = std::move(turn);
  co_return doc::write(out);
}

std::vector<billing::Use> billed_uses(const std::vector<usage::BucketUse>& uses) {
  std::vector<billing::Use> out;
  out.reserve(uses.size());
  for (const usage::BucketUse& use : uses) {
    const auto& traffic = use.traffic;
    out.push_back(
        {use.bucket, {}, traffic.reads(), traffic.writes(), traffic.deletes(), traffic.bytes_in(), traffic.bytes_out()});
    for (const usage::UsedClass& used : use.classes) {
      out.back().byte_hours.emplace_back(class_text(used.name),
                                         static_cast<double>(used.byte_us) / static_cast<double>(usage::kHour));
    }
  }
  return out;
}

AdminResult write_bill(UsageCall& call, doc::BillQuery given) {
  const UsageApi::Needs& needs = call.needs;
  CO_TRY(const billing::Month month, billing::parse_month(given.month));
  CO_TRY(const std::shared_ptr<void> turn, call.take_turn());
  CO_TRY(usage::Books* const books, co_await call.open_books());
  if (!needs.prices) co_return Error(Errc::not_found, "this node has no price list; set usage.prices");
  const WallMicros now = co_await call.wait_for_closing(month.ends);
  // Before the usage is read, so that a bill that is called final has all of it.
  CO_TRY(const std::string not_final, co_await usage::why_not_final(needs.metadata, *books, needs.clock, call.ctx, month.ends));
  usage::ReportQuestion question;
  question.tenant = call.name;
  usage::Reporter reporter(needs.metadata, *books, call.ctx, question, now);
  CO_TRY(const auto uses, co_await reporter.period(month.begins / usage::kHour, month.ends / usage::kHour));
  billing::Prices prices = *needs.prices;
  if (month.ends <= now) {
    CO_TRY(prices, co_await recorded_prices(*books, call.ctx, month, prices));
  }
  CO_TRY(const billing::Bill bill, billing::make_bill(call.name, month, billed_uses(uses), prices));
  boost::json::object out = billing::bill_json(bill, not_final);
  if (given.csv.value_or(false)) out["csv"] = billing::focus_csv(bill);
  co_return out;
}

AdminResult answer_bill(UsageCall& call, doc::BillQuery given) {
  return run_on(call.needs.reports, write_bill(call, std::move(given)));
}

constexpr std::array kUsageRoutes = {
    RouteTo<UsageCall>{operation_of(doc::kGetUsage), report_usage},
    RouteTo<UsageCall>{operation_of(doc::kGetTenantUsage), report_usage},
    route_to<UsageCall, answer_bill>(doc::kGetBill),
};

}  // namespace

AdminRoutes UsageApi::routes() { return routes_with(kUsageRoutes, {Callers::clients}, needs_, reporting_); }

std::optional<std::string> UsageApi::tenant_of(std::string_view path) {
  for (const auto& route : kUsageRoutes) {
    const auto names = match_route(route.operation.path, path);
    if (names) return names->empty() ? std::string() : names->front();
  }
  return std::nullopt;
}

task<Result<void>> UsageApi::report(Context ctx, ClusterView& view) {
  if (!needs_.prices) co_return Result<void>();
  CO_TRY(const auto cluster, co_await needs_.metadata.cluster_state(ctx));
  std::set<std::string> classes = {std::string(kStandardClass)};
  for (const metadata::StorageClass& each : cluster.state.classes()) classes.emplace(class_text(each.name()));
  for (const metadata::Tier& tier : cluster.state.tiers()) classes.insert(tier.storage_class());
  for (const std::string& name : classes) {
    if (billing::storage_price(*needs_.prices, name) != nullptr) continue;
    view.reported.push_back({Health::warn, "PRICE_MISSING",
                             fmt::format("the price list has no price for storage class {}, so its users cannot be billed", name),
                             "add it under [storage] in the file of usage.prices on every node, and restart them", name});
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
