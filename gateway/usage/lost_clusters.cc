#include "gateway/usage/lost_clusters.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::gateway::usage {

std::string lost_page(WallMicros time) { return fmt::format("lost/{:020}", time); }

task<Result<std::vector<StockPage>>> read_lost_stock(Books& books, Context ctx) {
  CO_TRY(const auto names, co_await books.list(ctx, "lost/", "lost0"));
  std::vector<StockPage> pages;
  for (const std::string& name : names) {
    CO_TRY(const std::string content, co_await books.read(ctx, name));
    if (!pages.emplace_back().ParseFromString(content)) co_return Error(Errc::corrupt, name + " of the usage ledger is damaged");
  }
  std::ranges::reverse(pages);
  co_return pages;
}

// An older cluster has higher ids, so the buckets stay in order.
void add_lost_stock(const std::vector<StockPage>& lost, WallMicros border, StockPage& page) {
  auto& buckets = *page.mutable_buckets();
  for (const StockPage& last : lost) {
    if (last.time_us() >= border || last.buckets().empty()) continue;
    while (!buckets.empty() && buckets.rbegin()->bucket() >= last.buckets(0).bucket()) buckets.RemoveLast();
    buckets.MergeFrom(last.buckets());
  }
}

}  // namespace gabion::gateway::usage
