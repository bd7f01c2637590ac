#include "server/admin/accounts/price_history.h"

#include <string>

#include "common/text.h"

namespace gabion::serve {
namespace {

std::string prices_page(WallMicros time) { return "prices/" + iso_date(time).substr(0, std::string_view("2026-12").size()); }

}  // namespace

task<Result<void>> record_prices(gateway::usage::Books& books, Context ctx, const gateway::billing::Prices& prices,
                                 WallMicros now) {
  const std::string first = "prices/0", page = prices_page(now);
  CO_TRY(const std::uint64_t of_first, co_await books.sequence_of(ctx, first));
  if (of_first == 0) CO_CHECK(co_await books.write(ctx, first, prices.text, 0));
  CO_TRY(const std::uint64_t sequence, co_await books.sequence_of(ctx, page));
  CO_CHECK(co_await books.write(ctx, page, prices.text, sequence));
  co_return Result<void>();
}

task<Result<gateway::billing::Prices>> recorded_prices(gateway::usage::Books& books, Context ctx, gateway::billing::Month month,
                                                       gateway::billing::Prices present) {
  CO_TRY(const auto pages, co_await books.list(ctx, "prices/", prices_page(month.ends)));
  if (pages.empty()) co_return present;
  CO_TRY(const std::string text, co_await books.read(ctx, pages.back()));
  CO_TRY(gateway::billing::Prices prices, gateway::billing::parse_prices(text));
  if (prices.currency == present.currency) prices.storage.merge(present.storage);
  co_return prices;
}

}  // namespace gabion::serve
