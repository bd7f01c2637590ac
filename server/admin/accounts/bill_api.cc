#include "server/admin/accounts/bill_api.h"

#include <utility>
#include <vector>

#include "common/storage_classes.h"
#include "gateway/billing/bill.h"
#include "server/admin/accounts/price_history.h"

namespace gabion::serve {
namespace {

std::vector<gateway::billing::Use> billed_uses(const gateway::usage::Report& report) {
  std::vector<gateway::billing::Use> out;
  out.reserve(report.uses.size());
  for (const gateway::usage::BucketUse& use : report.uses) {
    const auto& traffic = use.traffic;
    out.push_back(
        {use.bucket, {}, traffic.reads(), traffic.writes(), traffic.deletes(), traffic.bytes_in(), traffic.bytes_out()});
    for (const gateway::usage::UsedClass& used : use.classes) {
      const double byte_hours = static_cast<double>(used.byte_us) / static_cast<double>(gateway::usage::kHour);
      out.back().byte_hours.emplace_back(class_text(used.name), byte_hours);
    }
  }
  return out;
}

}  // namespace

task<Result<boost::json::object>> answer_bill(BillSources sources, Context ctx, std::string tenant, doc::BillQuery given) {
  namespace billing = gateway::billing;
  CO_TRY(const billing::Month month, billing::parse_month(given.month));
  if (!sources.prices) co_return Error(Errc::not_found, "this node has no price list; set usage.prices");
  gateway::usage::ReportQuestion question;
  question.tenant = tenant;
  question.from = month.begins;
  question.to = month.ends;
  CO_TRY(const auto report, co_await gateway::usage::report(sources.metadata, sources.books, ctx, question, sources.now));
  billing::Prices prices = *sources.prices;
  if (month.ends <= sources.now) {
    CO_TRY(prices, co_await recorded_prices(sources.books, ctx, month, prices));
  }
  CO_TRY(const billing::Bill bill, billing::make_bill(tenant, month, billed_uses(report), prices));
  boost::json::object out = billing::bill_json(bill);
  if (given.csv.value_or(false)) out["csv"] = billing::focus_csv(bill);
  co_return out;
}

}  // namespace gabion::serve
