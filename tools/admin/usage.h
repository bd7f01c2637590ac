// `gabion admin usage` and `gabion admin bill`.
#pragma once

#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

struct UsageChoice {
  std::string tenant;    // empty: all
  std::string bucket;    // empty: all
  std::string from, to;  // as time_of() takes them; empty: this month, up to now
  std::string by = "month";
  bool csv = false;
};
int show_usage(Session& session, const UsageChoice& choice);

struct BillChoice {
  std::string tenant;
  std::string month;   // "2026-12"
  std::string prices;  // file; empty: the server's price list
  bool csv = false;    // in the columns of FOCUS
};
int show_bill(Session& session, const BillChoice& choice);

}  // namespace gabion::admin
