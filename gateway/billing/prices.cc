#include "gateway/billing/prices.h"

#include <fmt/format.h>

#include <algorithm>
#include <toml++/toml.h>

#include "common/storage_classes.h"
#include "common/text_file.h"

namespace gabion::gateway::billing {
namespace {

Error wrong(std::string_view name, std::string_view why) { return {Errc::invalid, fmt::format("{}: {}", name, why)}; }

Result<double> amount_of(const toml::node* node, std::string_view name) {
  const auto amount = node == nullptr ? std::nullopt : node->value<double>();
  if (!amount || !(*amount >= 0) || *amount == std::numeric_limits<double>::infinity()) {
    return wrong(name, "must be a non-negative number");
  }
  return *amount;
}

Result<Price> price_of(const toml::node& node, std::string_view name) {
  if (!node.is_array()) {
    TRY(const double price, amount_of(&node, name));
    Tier only;
    only.price = price;
    return Price{only};
  }
  Price price;
  for (const toml::node& entry : *node.as_array()) {
    const toml::table* const given = entry.as_table();
    if (given == nullptr) return wrong(name, "each tier must have the form { up_to = 1000, price = 0.02 }");
    Tier tier;
    TRY(tier.price, amount_of(given->get("price"), name));
    if (const toml::node* up_to = given->get("up_to")) {
      TRY(tier.up_to, amount_of(up_to, name));
    }
    if (!price.empty() && tier.up_to <= price.back().up_to) return wrong(name, "up_to must increase from tier to tier");
    price.push_back(tier);
  }
  if (price.empty() || price.back().up_to != std::numeric_limits<double>::infinity()) {
    return wrong(name, "the last tier must not have up_to");
  }
  return price;
}

// The members of a table, each of which must be among those that `put` takes.
template <class Put>
Result<void> read_table(const toml::table& list, std::string_view name, Put put) {
  const toml::node* const found = list.get(name);
  if (found == nullptr) return {};
  if (!found->is_table()) return wrong(name, "must be a table");
  for (const auto& [key, node] : *found->as_table()) {
    const std::string full = fmt::format("{}.{}", name, key.str());
    TRY(Price price, price_of(node, full));
    Price* const place = put(std::string(key.str()));
    if (place == nullptr) return wrong(full, "unknown price item");
    *place = std::move(price);
  }
  return {};
}

Result<std::string> setting_text(const toml::table& list, std::string_view name) {
  const auto text = list[name].value<std::string>();
  if (!text || text->empty()) return wrong(name, "a string is required");
  return *text;
}

}  // namespace

const Price* storage_price(const Prices& prices, const std::string& storage_class) {
  const auto found = prices.storage.find(storage_class);
  if (found != prices.storage.end()) return &found->second;
  return storage_class == kReducedClass ? storage_price(prices, std::string(kStandardClass)) : nullptr;
}

Result<Prices> parse_prices(std::string_view text) {
  toml::table list;
  try {
    list = toml::parse(text);
  } catch (const toml::parse_error& error) {
    return Error(Errc::invalid, fmt::format("line {}: {}", error.source().begin.line, error.description()));
  }
  for (const auto& [key, node] : list) {
    static constexpr std::string_view kKnown[] = {"currency", "issuer", "storage", "requests", "traffic"};
    const bool known = std::find(std::begin(kKnown), std::end(kKnown), key.str()) != std::end(kKnown);
    if (!known) return wrong(key.str(), "unknown price list key");
  }
  Prices prices;
  prices.text = text;
  TRY(prices.currency, setting_text(list, "currency"));
  TRY(prices.issuer, setting_text(list, "issuer"));
  TRY_OK(read_table(list, "storage", [&](const std::string& name) { return &prices.storage[name]; }));
  TRY_OK(read_table(list, "requests", [&](const std::string& name) -> Price* {
    return name == "read" ? &prices.read : name == "write" ? &prices.write : name == "delete" ? &prices.erase : nullptr;
  }));
  TRY_OK(read_table(list, "traffic", [&](const std::string& name) -> Price* {
    return name == "in" ? &prices.in : name == "out" ? &prices.out : nullptr;
  }));
  return prices;
}

Result<Prices> read_prices(const std::string& file) {
  constexpr std::size_t kBytesMax = 1 << 20;
  TRY(const std::string text, read_text_file(file, kBytesMax));
  auto prices = parse_prices(text);
  if (!prices) return wrong(file, prices.error().message);
  return prices;
}

}  // namespace gabion::gateway::billing
