// A bill: what a tenant has used in a month, times a price list. Pure.
//
// As CSV it has the columns of FOCUS, the FinOps Open Cost and Usage Specification, version 1.2: all that are mandatory, and
// those of the others that apply. Source: https://focus.finops.org/focus-specification/v1-2/
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "gateway/billing/prices.h"

namespace gabion::gateway::billing {

struct Month {
  WallMicros begins = 0, ends = 0;
};
Result<Month> parse_month(const std::string& text);  // "2026-12", UTC

// What one bucket used in the month.
struct Use {
  std::string bucket;                                      // empty: requests that concern no bucket
  std::vector<std::pair<std::string, double>> byte_hours;  // by storage class
  std::uint64_t reads = 0, writes = 0, deletes = 0, bytes_in = 0, bytes_out = 0;
};

struct Charge {
  std::string bucket;      // empty: none
  std::string sku;         // "storage-STANDARD", "requests-read", "traffic-out"
  std::size_t tier = 0;    // of its price, from 0
  std::string unit;        // of the price: "GB-Months", "1000 Requests", "GB"
  double quantity = 0;     // of that unit
  double unit_price = 0;
  std::int64_t cost = 0;   // in millionths of the currency
  std::int64_t amount = 0; // the cost, rounded for the currency so that all amounts add up to the rounded total
  std::string used_unit;   // as it was counted: "B-Hours", "Requests", "B"
  double used = 0;
};

struct Bill {
  std::string tenant;
  Month month;
  std::string currency, issuer;
  std::vector<Charge> charges;
  std::int64_t total() const;
  std::int64_t amount_due() const;
};

// invalid: something has no price: see storage_price().
Result<Bill> make_bill(const std::string& tenant, Month month, const std::vector<Use>& uses, const Prices& prices);
// The admin API's document of the kind Bill.
// `not_final` says why it may still change; empty: it is final.
boost::json::object bill_json(const Bill& bill, const std::string& not_final);

std::string money(std::int64_t millionths);  // "12.345600"
std::string focus_csv(const Bill& bill);
// One line of CSV (RFC 4180). A field that a spreadsheet would run as a formula gets a leading apostrophe.
std::string csv_line(const std::vector<std::string>& fields);

}  // namespace gabion::gateway::billing
