#include "tools/admin/usage.h"

#include <fmt/format.h>

#include <vector>

#include "common/text.h"
#include "gateway/billing/bill.h"
#include "server/admin/accounts/usage_documents.h"
#include "tools/admin/typed_answer.h"
#include "tools/admin/unfinished.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

namespace billing = gateway::billing;
using billing::csv_line;

// Calls `take` with each page, and returns the last one or the failure.
template <class Take>
Reply<doc::UsageReport> read_usage(Session& session, const std::string& tenant, doc::UsageQuery query, Take take) {
  constexpr std::uint64_t kUsageRowsPerPage = 20'000;
  query.limit = kUsageRowsPerPage;
  for (;;) {
    auto page = tenant.empty() ? call(session, doc::kGetUsage, {}, query) : call(session, doc::kGetTenantUsage, {tenant}, query);
    if (page.exit == Exit::ok) take(page);
    if (page.exit != Exit::ok || !page.value.next) return page;
    query.from = page.value.from;  // the default changes with the month
    query.after = page.value.next;
  }
}

Reply<doc::UsageReport> get_usage(Session& session, const std::string& tenant, const doc::UsageQuery& query) {
  boost::json::array items;
  Answer whole = read_usage(session, tenant, query, [&items](const Answer& page) {
    for (const auto& item : list_of(page.body, "items")) items.push_back(item);
  });
  if (whole.exit == Exit::ok) whole.body["items"] = std::move(items);
  return whole;
}

// A line for each number: what it counts, and of which storage class, is told in the line.
std::string csv_of(const doc::UsageReport& report) {
  std::string out;
  for (const doc::BucketUse& use : report.items) {
    const auto add = [&](std::string measure, std::string storage_class, std::string quantity, std::string unit) {
      out += csv_line({iso_date(use.from.micros), iso_date(use.to.micros), use.tenant, use.bucket.value_or(""),
                       std::move(measure), std::move(storage_class), std::move(quantity), std::move(unit)});
    };
    for (const doc::StoredUse& used : use.storage) {
      add("storage", used.class_, fmt::format("{:.6f}", used.byte_hours), "byte-hours");
      add("stored", used.class_, std::to_string(used.bytes), "bytes");
      add("objects", used.class_, std::to_string(used.objects), "objects");
    }
    add("reads", "", std::to_string(use.reads), "requests");
    add("writes", "", std::to_string(use.writes), "requests");
    add("deletes", "", std::to_string(use.deletes), "requests");
    add("in", "", std::to_string(use.bytes_in), "bytes");
    add("out", "", std::to_string(use.bytes_out), "bytes");
  }
  return out;
}

Reply<doc::UsageReport> print_csv(Session& session, const std::string& tenant, const doc::UsageQuery& query) {
  std::string head = csv_line({"from", "to", "tenant", "bucket", "measure", "storage_class", "quantity", "unit"});
  return read_usage(session, tenant, query,
                    [&](const Reply<doc::UsageReport>& page) { session.print(std::exchange(head, "") + csv_of(page.value)); });
}

Table usage_table(const Session& session, const doc::UsageReport& report) {
  Table table({"FROM", "TENANT", "BUCKET", "STORED", "OBJECTS", "SIZE*HOURS", "READS", "WRITES", "DELETES", "IN", "OUT"});
  for (const doc::BucketUse& use : report.items) {
    std::uint64_t bytes = 0, objects = 0;
    double byte_hours = 0;
    for (const doc::StoredUse& used : use.storage) {
      bytes += used.bytes;
      objects += used.objects;
      byte_hours += used.byte_hours;
    }
    table.add({iso_date(use.from.micros).substr(0, 16), use.tenant, or_dash(use.bucket.value_or("")), session.size(bytes),
               std::to_string(objects), session.size(static_cast<std::uint64_t>(byte_hours)), std::to_string(use.reads),
               std::to_string(use.writes), std::to_string(use.deletes), session.size(use.bytes_in), session.size(use.bytes_out)});
  }
  table.spare({"SIZE*HOURS", "DELETES", "WRITES", "READS"});
  return table;
}

Table bill_table(const Session&, const doc::Bill& bill) {
  Table table({"BUCKET", "ITEM", "QUANTITY", "UNIT", "PRICE", "COST"});
  for (const doc::Charge& charge : bill.items) {
    table.add({or_dash(charge.bucket), charge.item, fmt::format("{:.6f}", charge.quantity), charge.unit,
               fmt::format("{:.6g}", charge.price), charge.amount.empty() ? charge.cost : charge.amount});
  }
  table.add({"TOTAL", "", "", "", bill.currency, bill.amount_due.empty() ? bill.total : bill.amount_due});
  return table;
}

std::vector<billing::Use> billed_uses(const doc::UsageReport& report) {
  std::vector<billing::Use> out;
  for (const doc::BucketUse& use : report.items) {
    out.push_back({use.bucket.value_or(""), {}, use.reads, use.writes, use.deletes, use.bytes_in, use.bytes_out});
    for (const doc::StoredUse& used : use.storage) out.back().byte_hours.emplace_back(used.class_, used.byte_hours);
  }
  return out;
}

int print_bill(Session& session, const Reply<doc::Bill>& bill, const BillChoice& choice) {
  if (bill.value.not_final_because) session.note(fmt::format("this bill is not final: {}\n", *bill.value.not_final_because));
  if (choice.csv) return show(session, bill, [](const Session&, const doc::Bill& shown) { return shown.csv.value_or(""); });
  return show(session, bill, bill_table);
}

}  // namespace

int show_usage(Session& session, const UsageChoice& choice) {
  doc::UsageQuery query;
  for (const auto& [into, given] : {std::pair(&query.from, choice.from), std::pair(&query.to, choice.to)}) {
    if (given.empty()) continue;
    const auto time = time_of(given, session.clock.wall());
    if (!time) return session.fail(Exit::usage, time.error().message);
    const auto micros = parse_iso_date(*time);
    if (!micros) return session.fail(Exit::usage, fmt::format("'{}' is out of range", given));
    *into = doc::Time{*micros};
  }
  query.bucket = doc::text_if_set(choice.bucket);
  query.by = doc::enumerator_named<doc::UsagePeriod>(choice.by);
  const bool as_csv = choice.csv && !session.options.json;
  const auto report = as_csv ? print_csv(session, choice.tenant, query) : get_usage(session, choice.tenant, query);
  if (report.exit != Exit::ok) return session.fail(report);
  const int shown = as_csv ? static_cast<int>(Exit::ok) : show(session, report, usage_table);
  const auto differs = [](std::optional<doc::Time> asked, doc::Time covered) { return asked && asked->micros != covered.micros; };
  if (differs(query.from, report.value.from) || differs(query.to, report.value.to)) {
    session.note(
        fmt::format("this report covers {} to {}\n", iso_date(report.value.from.micros), iso_date(report.value.to.micros)));
  }
  std::vector<UnfinishedBytes> unfinished;
  for (const doc::BucketUse& use : report.value.items) {
    std::uint64_t bytes = 0;
    for (const doc::StoredUse& used : use.storage) bytes += used.upload_bytes.value_or(0);
    unfinished.push_back({use.tenant + ":" + use.bucket.value_or(""), bytes});
  }
  note_unfinished(session, std::move(unfinished));
  return shown;
}

int show_bill(Session& session, const BillChoice& choice) {
  const auto month = billing::parse_month(choice.month);
  if (!month) return session.fail(Exit::usage, month.error().message);
  if (choice.prices.empty()) {
    return print_bill(session, call(session, doc::kGetBill, {choice.tenant}, {choice.month, choice.csv}), choice);
  }
  const auto prices = billing::read_prices(choice.prices);
  if (!prices) return session.fail(Exit::usage, prices.error().message);
  const auto answer = get_usage(session, choice.tenant, {{}, doc::Time{month->begins}, doc::Time{month->ends}, {}});
  if (answer.exit != Exit::ok) return session.fail(answer);
  const auto bill = billing::make_bill(choice.tenant, *month, billed_uses(answer.value), *prices);
  if (!bill) return session.fail(Exit::usage, bill.error().message);
  if (answer.value.final != true && !answer.value.not_final_because) return session.fail(invalid_answer("final"));
  Answer made;
  made.body = billing::bill_json(*bill, answer.value.not_final_because.value_or(""));
  if (choice.csv) made.body["csv"] = billing::focus_csv(*bill);
  return print_bill(session, made, choice);
}

}  // namespace gabion::admin
