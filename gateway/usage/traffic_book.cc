#include "gateway/usage/traffic_book.h"

namespace gabion::gateway::usage {

task<Result<void>> TrafficBook::write_page(Context ctx, std::string name, std::string content) {
  Page& page = pages_[name];
  if (page.content == content) co_return Result<void>();
  auto sequence = std::exchange(page.sequence, std::nullopt);
  if (!sequence) {
    CO_TRY(sequence, co_await books_.sequence_of(ctx, name));
  }
  CO_TRY(page.sequence, co_await books_.write(ctx, std::move(name), content, *sequence));
  page.content = std::move(content);
  co_return Result<void>();
}

task<Result<void>> TrafficBook::write(Context ctx) {
  for (const Meter::Tally& tally : meter_.read(source_)) {
    CO_CHECK(co_await write_page(ctx, tally.page, tally.content.SerializeAsString()));
    if (!tally.closed) continue;
    meter_.forget(tally);
    pages_.erase(tally.page);
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::usage
