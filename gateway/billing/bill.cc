#include "gateway/billing/bill.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "common/calendar.h"
#include "common/text.h"

namespace gabion::gateway::billing {
namespace {

constexpr double kGigabyte = 1e9;
constexpr double kRequestsPriced = 1000;
constexpr double kMillion = 1e6;
constexpr int kCostDecimals = 6;
constexpr WallMicros kHour = 3'600'000'000;

// What is priced, with how much of it the tenant has used so far: tiers go by that.
struct Priced {
  const Price& price;
  std::string sku, unit, used_unit;
  double per_unit = 1;  // how much of the counted unit is one of the priced
  double so_far = 0;
};

// One charge for each tier that the quantity reaches into.
void charge(std::vector<Charge>& charges, Priced& priced, const std::string& bucket, double used) {
  double left = used / priced.per_unit;
  for (const Tier& tier : priced.price) {
    const double part = std::min(left, tier.up_to - priced.so_far);
    if (part <= 0) continue;
    priced.so_far += part;
    left -= part;
    Charge& added = charges.emplace_back();
    added.bucket = bucket;
    added.sku = priced.sku;
    added.tier = static_cast<std::size_t>(&tier - priced.price.data());
    added.unit = priced.unit;
    added.quantity = part;
    added.unit_price = tier.price;
    added.cost = std::llround(part * tier.price * kMillion);
    added.used_unit = priced.used_unit;
    added.used = part * priced.per_unit;
  }
}

// The digits after the decimal point, by ISO 4217.
int decimals_of(const std::string& currency) {
  const std::string code = " " + to_lower(trim(currency)) + " ";
  const auto is_among = [&code](std::string_view codes) { return codes.find(code) != codes.npos; };
  if (is_among(" bif clp djf gnf isk jpy kmf krw pyg rwf ugx uyi vnd vuv xaf xof xpf ")) return 0;
  if (is_among(" bhd iqd jod kwd lyd omr tnd ")) return 3;
  return is_among(" clf uyw ") ? 4 : 2;
}

// Rounds the total once. The charges with the largest remainders are rounded up for it.
void round_amounts(Bill& bill) {
  const std::int64_t unit = std::llround(std::pow(10, kCostDecimals - decimals_of(bill.currency)));
  std::int64_t left = (bill.total() + unit / 2) / unit * unit;
  std::vector<Charge*> by_remainder;
  for (Charge& each : bill.charges) {
    each.amount = each.cost / unit * unit;
    left -= each.amount;
    by_remainder.push_back(&each);
  }
  std::ranges::stable_sort(by_remainder, std::greater(), [unit](const Charge* each) { return each->cost % unit; });
  for (std::size_t i = 0; left > 0; ++i, left -= unit) by_remainder[i]->amount += unit;
}

std::string amount_text(std::int64_t millionths, const std::string& currency) {
  const int decimals = decimals_of(currency);
  const std::string text = money(millionths);
  return text.substr(0, text.size() - static_cast<std::size_t>(kCostDecimals - decimals + (decimals == 0 ? 1 : 0)));
}

std::string date(WallMicros at) { return iso_date(at).substr(0, 19) + "Z"; }

// Twelve significant digits, without an exponent: FOCUS allows one only in a form that few programs write or read.
std::string decimal(double value) {
  const int whole_digits = value > 0 && std::isfinite(value) ? static_cast<int>(std::floor(std::log10(value))) + 1 : 1;
  std::string text = fmt::format("{:.{}f}", value, std::max(0, 12 - whole_digits));
  if (text.find('.') != std::string::npos) text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

// Each names one unit price.
std::string price_id(const Charge& charge) {
  return charge.tier == 0 ? charge.sku : fmt::format("{}-tier{}", charge.sku, charge.tier + 1);
}

std::string describe(const Charge& charge) {
  return fmt::format("{} {} of {} at {}", decimal(charge.quantity), charge.unit, charge.sku, decimal(charge.unit_price));
}

}  // namespace

Result<Month> parse_month(const std::string& text) {
  const auto begins = parse_iso_date(text + "-01T00:00:00Z");
  if (!begins) return Error(Errc::invalid, fmt::format("'{}' is not a month; use the form 2026-12", text));
  return Month{*begins, beginning_of_next_month(*begins)};
}

std::int64_t Bill::total() const {
  return std::accumulate(charges.begin(), charges.end(), std::int64_t{0},
                         [](std::int64_t sum, const Charge& charge) { return sum + charge.cost; });
}

std::int64_t Bill::amount_due() const {
  return std::accumulate(charges.begin(), charges.end(), std::int64_t{0},
                         [](std::int64_t sum, const Charge& charge) { return sum + charge.amount; });
}

Result<Bill> make_bill(const std::string& tenant, Month month, const std::vector<Use>& uses, const Prices& prices) {
  Bill bill{tenant, month, prices.currency, prices.issuer, {}};
  const double byte_hours = kGigabyte * static_cast<double>((month.ends - month.begins) / kHour);
  std::map<std::string, Priced> storage;
  Priced counted[] = {{prices.read, "requests-read", "1000 Requests", "Requests", kRequestsPriced},
                      {prices.write, "requests-write", "1000 Requests", "Requests", kRequestsPriced},
                      {prices.erase, "requests-delete", "1000 Requests", "Requests", kRequestsPriced},
                      {prices.in, "traffic-in", "GB", "B", kGigabyte},
                      {prices.out, "traffic-out", "GB", "B", kGigabyte}};
  for (const Use& use : uses) {
    for (const auto& [storage_class, used] : use.byte_hours) {
      const Price* const price = storage_price(prices, storage_class);
      if (price == nullptr) {
        return Error(Errc::invalid, fmt::format("the price list has no price for storage class {}", storage_class));
      }
      const Priced first{*price, "storage-" + storage_class, "GB-Months", "B-Hours", byte_hours};
      charge(bill.charges, storage.emplace(storage_class, first).first->second, use.bucket, used);
    }
    const std::uint64_t counts[] = {use.reads, use.writes, use.deletes, use.bytes_in, use.bytes_out};
    for (std::size_t i = 0; i < std::size(counted); ++i) {
      charge(bill.charges, counted[i], use.bucket, static_cast<double>(counts[i]));
    }
  }
  round_amounts(bill);
  return bill;
}

boost::json::object bill_json(const Bill& bill, const std::string& not_final) {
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
    item["amount"] = amount_text(charge.amount, bill.currency);
    items.push_back(std::move(item));
  }
  out["total"] = money(bill.total());
  out["amountDue"] = amount_text(bill.amount_due(), bill.currency);
  out["final"] = not_final.empty();
  if (!not_final.empty()) out["notFinalBecause"] = not_final;
  return out;
}

std::string money(std::int64_t millionths) {
  constexpr std::int64_t kWhole = 1'000'000;
  return fmt::format("{}.{:06}", millionths / kWhole, millionths % kWhole);
}

std::string csv_line(const std::vector<std::string>& fields) {
  std::string out;
  for (const std::string& given : fields) {
    if (&given != &fields.front()) out += ',';
    const std::string field = given.find_first_of("=+-@\t\r") == 0 ? "'" + given : given;
    if (field.find_first_of(",\"\r\n") == field.npos) {
      out += field;
      continue;
    }
    out += '"';
    for (const char c : field) out.append(c == '"' ? 2 : 1, c);
    out += '"';
  }
  return out + "\r\n";
}

std::string focus_csv(const Bill& bill) {
  // Name of the column, and what a charge has in it. Empty stands for null.
  struct Column {
    const char* name;
    std::string (*value)(const Bill&, const Charge&);
  };
  static constexpr auto cost = [](const Bill&, const Charge& c) { return money(c.cost); };
  static constexpr auto issuer = [](const Bill& b, const Charge&) { return b.issuer; };
  static constexpr auto tenant = [](const Bill& b, const Charge&) { return b.tenant; };
  static constexpr auto begins = [](const Bill& b, const Charge&) { return date(b.month.begins); };
  static constexpr auto ends = [](const Bill& b, const Charge&) { return date(b.month.ends); };
  static constexpr auto price = [](const Bill&, const Charge& c) { return decimal(c.unit_price); };
  static constexpr auto bucket = [](const Bill&, const Charge& c) { return c.bucket; };
  static constexpr auto sku = [](const Bill&, const Charge& c) { return c.sku; };
  static constexpr Column kColumns[] = {
      {"BilledCost", cost},
      {"BillingAccountId", tenant},
      {"BillingAccountName", tenant},
      {"BillingCurrency", [](const Bill& b, const Charge&) { return b.currency; }},
      {"BillingPeriodEnd", ends},
      {"BillingPeriodStart", begins},
      {"ChargeCategory", [](const Bill&, const Charge&) { return std::string("Usage"); }},
      {"ChargeClass", [](const Bill&, const Charge&) { return std::string(); }},
      {"ChargeDescription", [](const Bill&, const Charge& c) { return describe(c); }},
      {"ChargeFrequency", [](const Bill&, const Charge&) { return std::string("Usage-Based"); }},
      {"ChargePeriodEnd", ends},
      {"ChargePeriodStart", begins},
      {"ConsumedQuantity", [](const Bill&, const Charge& c) { return decimal(c.used); }},
      {"ConsumedUnit", [](const Bill&, const Charge& c) { return c.used_unit; }},
      {"ContractedCost", cost},
      {"ContractedUnitPrice", price},
      {"EffectiveCost", cost},
      {"InvoiceIssuerName", issuer},
      {"ListCost", cost},
      {"ListUnitPrice", price},
      {"PricingCategory", [](const Bill&, const Charge&) { return std::string("Standard"); }},
      {"PricingQuantity", [](const Bill&, const Charge& c) { return decimal(c.quantity); }},
      {"PricingUnit", [](const Bill&, const Charge& c) { return c.unit; }},
      {"ProviderName", issuer},
      {"PublisherName", issuer},
      {"ResourceId", bucket},
      {"ResourceName", bucket},
      {"ResourceType", [](const Bill&, const Charge& c) { return std::string(c.bucket.empty() ? "" : "Bucket"); }},
      {"ServiceCategory", [](const Bill&, const Charge&) { return std::string("Storage"); }},
      {"ServiceName", [](const Bill&, const Charge&) { return std::string("Object Storage"); }},
      {"ServiceSubcategory", [](const Bill&, const Charge&) { return std::string("Object Storage"); }},
      {"SkuId", sku},
      {"SkuPriceId", [](const Bill&, const Charge& c) { return price_id(c); }},
  };
  std::vector<std::string> fields;
  for (const Column& column : kColumns) fields.emplace_back(column.name);
  std::string out = csv_line(fields);
  for (const Charge& charge : bill.charges) {
    fields.clear();
    for (const Column& column : kColumns) fields.push_back(column.value(bill, charge));
    out += csv_line(fields);
  }
  return out;
}

}  // namespace gabion::gateway::billing
