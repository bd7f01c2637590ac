#include "tools/admin/usage.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>

#include "common/encoding.h"
#include "common/text.h"
#include "tools/admin/bill.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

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

Result<std::string> content_of(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return Error(Errc::not_found, fmt::format("{} cannot be read", path));
  return std::string((std::istreambuf_iterator<char>(in)), {});
}

Table table_of(const Bill& bill) {
  Table table({"BUCKET", "ITEM", "QUANTITY", "UNIT", "PRICE", "COST"});
  for (const Charge& charge : bill.charges) {
    table.add({or_dash(charge.bucket), charge.sku, fmt::format("{:.6f}", charge.quantity), charge.unit,
               fmt::format("{:.6g}", charge.unit_price), money(charge.cost)});
  }
  table.add({"TOTAL", "", "", "", bill.currency, money(bill.total())});
  return table;
}

boost::json::object json_of(const Bill& bill) {
  boost::json::object out;
  out["apiVersion"] = "gabion.admin/v1";
  out["kind"] = "Bill";
  out["tenant"] = bill.tenant;
  out["from"] = iso_date(bill.month.begins);
  out["to"] = iso_date(bill.month.ends);
  out["currency"] = bill.currency;
  out["issuer"] = bill.issuer;
  auto& items = out["items"].emplace_array();
  for (const Charge& charge : bill.charges) {
    boost::json::object item;
    item["bucket"] = charge.bucket;
    item["item"] = charge.sku;
    item["quantity"] = charge.quantity;
    item["unit"] = charge.unit;
    item["price"] = charge.unit_price;
    item["cost"] = money(charge.cost);
    items.push_back(std::move(item));
  }
  out["total"] = money(bill.total());
  return out;
}

Result<Prices> prices_in(const std::string& file) {
  TRY(const std::string text, content_of(file));
  auto prices = parse_prices(text);
  if (!prices) return Error(Errc::invalid, fmt::format("{}: {}", file, prices.error().message));
  return prices;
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
  const auto month = parse_month(choice.month);
  if (!month) return session.fail(Exit::usage, month.error().message);
  const auto prices = prices_in(choice.prices);
  if (!prices) return session.fail(Exit::usage, prices.error().message);
  boost::json::object question;
  question["from"] = iso_date(month->begins);
  question["to"] = iso_date(month->ends);
  const Answer answer = session.client.post(usage_path(choice.tenant), question);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const auto bill = make_bill(choice.tenant, *month, answer.body, *prices);
  if (!bill) return session.fail(Exit::usage, bill.error().message);
  if (session.clock.wall() < month->ends) session.note("the month is not over yet\n");
  Answer made;
  made.body = json_of(*bill);
  if (choice.csv) return session.show(made, [&](const auto&) { return focus_csv(*bill); });
  return session.show_table(made, [&](const auto&) { return table_of(*bill); });
}

}  // namespace gabion::admin
