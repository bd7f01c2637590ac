// Bills: what was used times a price list, and the columns of FOCUS.
#include "gateway/billing/bill.h"

#include <catch2/catch_test_macros.hpp>

#include "common/text.h"

namespace gabion::test {
namespace {

using namespace gateway::billing;

constexpr const char* kPrices = R"(
currency = "EUR"
issuer = "Example, Inc."
[storage]
STANDARD = [{ up_to = 10, price = 0.02 }, { price = 0.01 }]
GLACIER = 0.004
[requests]
read = 0.0004
write = 0.005
[traffic]
out = 0.09
)";

Result<Bill> bill_of(const char* prices) {
  // In December, which has 744 hours: 8 and 4 GB all the time.
  const std::vector<Use> uses = {{"a", {{"STANDARD", 5.952e12}}, 2000, 100, 7, 5, 2'500'000'000},
                                 {"b \"x\"", {{"STANDARD", 2.976e12}, {"GLACIER", 7.44e11}}},
                                 {"", {}, 1000}};
  TRY(const Prices list, parse_prices(prices));
  return make_bill("acme", parse_month("2026-12").value(), uses, list);
}

}  // namespace

TEST_CASE("amounts are rounded for the currency, and add up to the rounded total") {
  const std::vector<Use> uses(7, {"a", {}, 1000});
  const auto rounded = [&uses](const std::string& currency, const std::string& price) {
    const auto prices = parse_prices("currency = '" + currency + "'\nissuer = 'x'\n[requests]\nread = " + price).value();
    const auto bill = bill_json(make_bill("acme", parse_month("2026-12").value(), uses, prices).value(), "");
    std::string out;
    for (const auto& item : bill.at("items").as_array()) out += std::string(item.at("amount").as_string()) + " ";
    return out + "= " + std::string(bill.at("amountDue").as_string());
  };
  CHECK(rounded("EUR", "0.004") == "0.01 0.01 0.01 0.00 0.00 0.00 0.00 = 0.03");
  CHECK(rounded("jpy", "10.5") == "11 11 11 11 10 10 10 = 74");
  CHECK(rounded("KWD", "0.0101") == "0.011 0.010 0.010 0.010 0.010 0.010 0.010 = 0.071");
}

TEST_CASE("a bill has an item for each price, and adds up") {
  const Bill bill = bill_of(kPrices).value();
  struct Expected {
    const char *bucket, *sku, *unit;
    double quantity;
    std::int64_t cost;
  };
  const Expected expected[] = {
      {"a", "storage-STANDARD", "GB-Months", 8, 160'000},  {"a", "requests-read", "1000 Requests", 2, 800},
      {"a", "requests-write", "1000 Requests", 0.1, 500},  {"a", "traffic-out", "GB", 2.5, 225'000},
      {"b \"x\"", "storage-STANDARD", "GB-Months", 2, 40'000}, {"b \"x\"", "storage-STANDARD", "GB-Months", 2, 20'000},
      {"b \"x\"", "storage-GLACIER", "GB-Months", 1, 4'000},   {"", "requests-read", "1000 Requests", 1, 400},
  };
  REQUIRE(bill.charges.size() == std::size(expected));
  std::int64_t total = 0;
  for (std::size_t i = 0; i < std::size(expected); ++i) {
    CAPTURE(i);
    const Charge& charge = bill.charges[i];
    CHECK(charge.bucket == expected[i].bucket);
    CHECK(charge.sku == expected[i].sku);
    CHECK(charge.unit == expected[i].unit);
    CHECK(std::abs(charge.quantity - expected[i].quantity) < 1e-9);
    CHECK(charge.cost == expected[i].cost);
    total += expected[i].cost;
  }
  CHECK(bill.total() == total);
  CHECK(money(bill.total()) == "0.450700");
}

TEST_CASE("a storage class without a price is not given away") {
  const auto bill = bill_of("currency = \"EUR\"\nissuer = \"x\"\n[storage]\nSTANDARD = 1\n");
  REQUIRE(!bill.has_value());
  CHECK(bill.error().message.find("GLACIER") != std::string::npos);
}

TEST_CASE("price lists that are wrong are told what is") {
  const std::string head = "currency = \"EUR\"\nissuer = \"x\"\n";
  CHECK(parse_prices(head).has_value());
  for (const char* rest : {"[storage]\nSTANDARD = -1\n", "[storage]\nSTANDARD = \"1\"\n", "[storage]\nSTANDARD = nan\n",
                           "[storage]\nSTANDARD = []\n", "[storage]\nSTANDARD = [{ up_to = 5, price = 1 }]\n",
                           "[storage]\nSTANDARD = [{ up_to = 5, price = 1 }, { up_to = 5, price = 1 }, { price = 1 }]\n",
                           "[requests]\nreads = 1\n", "[traffic]\nup = 1\n", "storage = 5\n", "other = 1\n", "x ="}) {
    CAPTURE(rest);
    CHECK(!parse_prices(head + rest).has_value());
  }
  CHECK(!parse_prices("issuer = \"x\"").has_value());
}

TEST_CASE("months are those of the calendar") {
  CHECK(parse_month("2026-12")->ends == *parse_iso_date("2027-01-01T00:00:00Z"));
  CHECK(parse_month("2028-02")->ends - parse_month("2028-02")->begins == 29ull * 24 * 3'600'000'000);
  for (const char* text : {"", "2026", "2026-13", "2026-12-01", "December"}) CHECK(!parse_month(text).has_value());
}

TEST_CASE("a bill has all mandatory columns of FOCUS 1.2") {
  const std::string csv = focus_csv(bill_of(kPrices).value());
  const auto lines = split(csv, '\n');
  REQUIRE(lines.size() == 10);  // the names, eight charges, and nothing behind the last line
  const std::string names = "," + std::string(lines[0].substr(0, lines[0].size() - 1)) + ",";
  for (const char* name :
       {"BilledCost", "BillingAccountId", "BillingAccountName", "BillingCurrency", "BillingPeriodEnd", "BillingPeriodStart",
        "ChargeCategory", "ChargeClass", "ChargeDescription", "ChargePeriodEnd", "ChargePeriodStart", "ContractedCost",
        "EffectiveCost", "InvoiceIssuerName", "ListCost", "PricingQuantity", "PricingUnit", "ProviderName", "PublisherName",
        "ServiceCategory", "ServiceName"}) {
    CAPTURE(name);
    CHECK(names.find("," + std::string(name) + ",") != std::string::npos);
  }
  CHECK(lines[1].starts_with("0.160000,acme,acme,EUR,2027-01-01T00:00:00Z,2026-12-01T00:00:00Z,Usage,,"));
  CHECK(lines[1].find("\"Example, Inc.\"") != std::string::npos);
  CHECK(lines[5].find("\"b \"\"x\"\"\"") != std::string::npos);
}

TEST_CASE("in FOCUS numbers have no exponent, and a price's id names one price") {
  const std::vector<Use> uses = {{"a", {{"STANDARD", 7.44e14}}, 0, 0, 0, 0, 11'282}};
  const std::string csv =
      focus_csv(make_bill("acme", parse_month("2026-12").value(), uses, parse_prices(kPrices).value()).value());
  for (const char* part : {",736560000000000,B-Hours,", ",0.000011282,GB,", ",storage-STANDARD,storage-STANDARD\r\n",
                           ",storage-STANDARD,storage-STANDARD-tier2\r\n"}) {
    CAPTURE(csv, part);
    CHECK(csv.find(part) != std::string::npos);
  }
}

TEST_CASE("a name in CSV is not a formula") {
  CHECK(csv_line({"=1+1", "@a,b", "-x", "a=b", "", "0.5"}) == "'=1+1,\"'@a,b\",'-x,a=b,,0.5\r\n");
}

}  // namespace gabion::test
