#include "tools/admin/usage.h"

#include <fmt/format.h>

#include <vector>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/billing/bill.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

namespace billing = gateway::billing;
using billing::csv_line;

std::string usage_path(const std::string& tenant) {
  return tenant.empty() ? "usage" : fmt::format("tenants/{}/usage", percent_encode(tenant, Slash::encode));
}

template <class Visit>
void for_each_use(const boost::json::object& report, Visit visit) {
  for (const auto& item : list_of(report, "items")) {
    if (item.is_object()) visit(item.get_object());
  }
}

// A line for each number: what it counts, and of which storage class, is told in the line.
std::string csv_of(const boost::json::object& report) {
  std::string out = csv_line({"from", "to", "tenant", "bucket", "measure", "storage_class", "quantity", "unit"});
  for_each_use(report, [&out](const boost::json::object& use) {
    const auto add = [&](std::string measure, std::string storage_class, std::string quantity, std::string unit) {
      out += csv_line({text_of(use, "from"), text_of(use, "to"), text_of(use, "tenant"), text_of(use, "bucket"),
                       std::move(measure), std::move(storage_class), std::move(quantity), std::move(unit)});
    };
    for (const auto& entry : list_of(use, "storage")) {
      const auto& used = entry.as_object();
      const std::string name = text_of(used, "class");
      add("storage", name, fmt::format("{:.6f}", real_of(used, "byteHours")), "byte-hours");
      add("stored", name, std::to_string(number_of(used, "bytes")), "bytes");
      add("objects", name, std::to_string(number_of(used, "objects")), "objects");
    }
    for (const char* requests : {"reads", "writes", "deletes"}) {
      add(requests, "", std::to_string(number_of(use, requests)), "requests");
    }
    add("in", "", std::to_string(number_of(use, "bytesIn")), "bytes");
    add("out", "", std::to_string(number_of(use, "bytesOut")), "bytes");
  });
  return out;
}

Table table_of(const Session& session, const boost::json::object& report) {
  Table table({"FROM", "TENANT", "BUCKET", "STORED", "OBJECTS", "SIZE*HOURS", "READS", "WRITES", "DELETES", "IN", "OUT"});
  for_each_use(report, [&](const boost::json::object& use) {
    std::uint64_t bytes = 0, objects = 0;
    double byte_hours = 0;
    for (const auto& entry : list_of(use, "storage")) {
      bytes += number_of(entry.as_object(), "bytes");
      objects += number_of(entry.as_object(), "objects");
      byte_hours += real_of(entry.as_object(), "byteHours");
    }
    const auto count = [&](std::string_view name) { return std::to_string(number_of(use, name)); };
    table.add({text_of(use, "from").substr(0, 16), text_of(use, "tenant"), or_dash(text_of(use, "bucket")), session.size(bytes),
               std::to_string(objects), session.size(static_cast<std::uint64_t>(byte_hours)), count("reads"), count("writes"),
               count("deletes"), session.size(number_of(use, "bytesIn")), session.size(number_of(use, "bytesOut"))});
  });
  return table;
}

// Of a document of the kind Bill.
Table bill_table(const boost::json::object& bill) {
  Table table({"BUCKET", "ITEM", "QUANTITY", "UNIT", "PRICE", "COST"});
  for_each_use(bill, [&table](const boost::json::object& item) {
    table.add({or_dash(text_of(item, "bucket")), text_of(item, "item"), fmt::format("{:.6f}", real_of(item, "quantity")),
               text_of(item, "unit"), fmt::format("{:.6g}", real_of(item, "price")), text_of(item, "cost")});
  });
  table.add({"TOTAL", "", "", "", text_of(bill, "currency"), text_of(bill, "total")});
  return table;
}

std::vector<billing::Use> billed_uses(const boost::json::object& report) {
  std::vector<billing::Use> out;
  for_each_use(report, [&out](const boost::json::object& use) {
    out.push_back({text_of(use, "bucket"), {}, number_of(use, "reads"), number_of(use, "writes"), number_of(use, "deletes"),
                   number_of(use, "bytesIn"), number_of(use, "bytesOut")});
    for (const auto& entry : list_of(use, "storage")) {
      out.back().byte_hours.emplace_back(text_of(entry.as_object(), "class"), real_of(entry.as_object(), "byteHours"));
    }
  });
  return out;
}

int print_bill(Session& session, const Answer& bill, const BillChoice& choice, billing::Month month) {
  if (bill.exit == Exit::ok && session.clock.wall() < month.ends) session.note("the month is not over yet\n");
  if (choice.csv) return session.show(bill, [](const auto& body) { return text_of(body, "csv"); });
  return session.show_table(bill, bill_table);
}

}  // namespace

int show_usage(Session& session, const UsageChoice& choice) {
  boost::json::object question;
  for (const auto& [name, given] : {std::pair("from", choice.from), std::pair("to", choice.to)}) {
    const auto time = time_of(given, session.clock.wall());
    if (!time) return session.fail(Exit::usage, time.error().message);
    if (!time->empty()) question[name] = *time;
  }
  if (!choice.bucket.empty()) question["bucket"] = choice.bucket;
  question["by"] = choice.by;
  const Answer answer = session.client.post(usage_path(choice.tenant), question);
  if (choice.csv) return session.show(answer, csv_of);
  return session.show_table(answer, [&](const auto& report) { return table_of(session, report); });
}

int show_bill(Session& session, const BillChoice& choice) {
  const auto month = billing::parse_month(choice.month);
  if (!month) return session.fail(Exit::usage, month.error().message);
  boost::json::object question;
  if (choice.prices.empty()) {
    question["month"] = choice.month;
    question["csv"] = choice.csv;
    const std::string path = fmt::format("tenants/{}/bill", percent_encode(choice.tenant, Slash::encode));
    return print_bill(session, session.client.post(path, question), choice, *month);
  }
  const auto prices = billing::read_prices(choice.prices);
  if (!prices) return session.fail(Exit::usage, prices.error().message);
  question["from"] = iso_date(month->begins);
  question["to"] = iso_date(month->ends);
  const Answer answer = session.client.post(usage_path(choice.tenant), question);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const auto bill = billing::make_bill(choice.tenant, *month, billed_uses(answer.body), *prices);
  if (!bill) return session.fail(Exit::usage, bill.error().message);
  Answer made;
  made.body = billing::bill_json(*bill);
  if (choice.csv) made.body["csv"] = billing::focus_csv(*bill);
  return print_bill(session, made, choice, *month);
}

}  // namespace gabion::admin
