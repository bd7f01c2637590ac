// Prices is a price list: what storage, requests and traffic cost. It is a TOML file, in which each price is a number, or a
// list of tiers where more costs less; tiers go by all that a tenant uses in a month.
//
//   currency = "EUR"                # ISO 4217
//   issuer = "Example Hosting"      # who writes the bill
//   [storage]                       # 1 GB for a month, by storage class
//   STANDARD = [{ up_to = 50000, price = 0.023 }, { price = 0.022 }]
//   STANDARD_IA = 0.0125
//   [requests]                      # 1,000 of them
//   read = 0.0004
//   write = 0.005
//   delete = 0
//   [traffic]                       # 1 GB
//   in = 0
//   out = 0.09
//
// A GB has 1,000,000,000 bytes. What has no price in [requests] and [traffic] is free; a storage class has to have one.
#pragma once

#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion::gateway::billing {

struct Tier {
  double up_to = std::numeric_limits<double>::infinity();
  double price = 0;
};
using Price = std::vector<Tier>;  // ascending; the last one has no end

struct Prices {
  std::string currency, issuer;
  std::map<std::string, Price> storage;
  Price read, write, erase;
  Price in, out;
  std::string text;  // that it was read from
};

// nullptr: it has none. Any client can choose REDUCED_REDUNDANCY, so that has the price of STANDARD unless it has its own.
const Price* storage_price(const Prices& prices, const std::string& storage_class);

Result<Prices> parse_prices(std::string_view toml);
// Reads a file of at most 1 MiB. Errors name the file. Blocks.
Result<Prices> read_prices(const std::string& file);

}  // namespace gabion::gateway::billing
