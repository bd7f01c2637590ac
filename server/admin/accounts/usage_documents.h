// The documents of the admin API about what tenants have used: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

BOOST_DEFINE_ENUM_CLASS(UsagePeriod, hour, day, month)

struct UsageQuery {
  std::optional<std::string> bucket;
  std::optional<Time> from, to;
  std::optional<UsagePeriod> by;
  std::optional<std::uint64_t> limit = {};  // of items; absent: all
  std::optional<std::string> after = {};    // `next` of the previous page
};
BOOST_DESCRIBE_STRUCT(UsageQuery, (), (bucket, from, to, by, limit, after))

struct StoredUse {
  std::string class_;
  double byte_hours = 0;
  std::uint64_t bytes = 0, objects = 0;
  std::optional<std::uint64_t> upload_bytes;  // of `bytes`, those of unfinished uploads; only while the period lasts
};
BOOST_DESCRIBE_STRUCT(StoredUse, (), (class_, byte_hours, bytes, objects, upload_bytes))

struct BucketUse {
  Time from, to;
  std::string tenant;
  std::optional<std::string> bucket;
  std::optional<std::uint64_t> bucket_id;
  std::vector<StoredUse> storage;
  std::uint64_t reads = 0, writes = 0, deletes = 0, bytes_in = 0, bytes_out = 0;
};
BOOST_DESCRIBE_STRUCT(BucketUse, (), (from, to, tenant, bucket, bucket_id, storage, reads, writes, deletes, bytes_in, bytes_out))

struct UsageReport {
  Time from, to, stored_until;  // what the report covers
  std::vector<BucketUse> items;
  std::optional<std::string> next;
  std::optional<bool> final;  // only if the report ends with a month
  std::optional<std::string> not_final_because;
};
BOOST_DESCRIBE_STRUCT(UsageReport, (), (from, to, stored_until, items, next, final, not_final_because))

struct BillQuery {
  std::string month;  // such as 2026-12
  std::optional<bool> csv;
};
BOOST_DESCRIBE_STRUCT(BillQuery, (), (month, csv))

struct Charge {
  std::string bucket, item;
  double quantity = 0;
  std::string unit;
  double price = 0;
  std::string cost;    // with six decimals
  std::string amount;  // rounded for the currency. The amounts add up to `amount_due`
};
BOOST_DESCRIBE_STRUCT(Charge, (), (bucket, item, quantity, unit, price, cost, amount))

// Written by gateway/billing/bill.cc, which `gabion admin bill` shares.
struct Bill {
  std::string tenant;
  Time from, to;
  std::string currency, issuer;
  std::vector<Charge> items;
  std::string total, amount_due;
  bool final = false;
  std::optional<std::string> not_final_because;
  std::optional<std::string> csv;
};
BOOST_DESCRIBE_STRUCT(Bill, (), (tenant, from, to, currency, issuer, items, total, amount_due, final, not_final_because, csv))

inline constexpr Operation<UsageReport, UsageQuery> kGetUsage{"POST", "usage", "GetUsage",
                                                              "What all tenants have used; by default in this month."};
inline constexpr Operation<UsageReport, UsageQuery> kGetTenantUsage{"POST", "tenants/{tenant}/usage", "GetTenantUsage",
                                                                    "What one tenant has used."};
inline constexpr Operation<Bill, BillQuery> kGetBill{"POST", "tenants/{tenant}/bill", "GetBill",
                                                     "A tenant's bill for one month."};

}  // namespace gabion::serve::doc
