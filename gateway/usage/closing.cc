#include "gateway/usage/closing.h"

#include <fmt/format.h>

#include "common/calendar.h"
#include "common/text.h"

namespace gabion::gateway::usage {
namespace {

std::string settled_page(NodeId node) { return "settled/" + to_string(node); }

constexpr const char* kRecoveryPage = "settled/recovery";

// 0: there is no such page.
task<Result<WallMicros>> read_noted_time(Books& books, Context ctx, std::string page) {
  const auto noted = co_await books.read(ctx, std::move(page));
  if (!noted && noted.error().code != Errc::not_found) co_return noted.error();
  co_return noted ? parse_iso_date(*noted).value_or(0) : WallMicros{0};
}

task<Result<void>> note_time(Books& books, Context ctx, std::string page, WallMicros time) {
  CO_TRY(const WallMicros noted, co_await read_noted_time(books, ctx, page));
  if (noted == time) co_return Result<void>();
  CO_TRY(const std::uint64_t sequence, co_await books.sequence_of(ctx, page));
  CO_CHECK(co_await books.write(ctx, page, iso_date(time), sequence));
  co_return Result<void>();
}

}  // namespace

task<Result<void>> note_settled(Books& books, Context ctx, NodeId node, WallMicros month) {
  return note_time(books, ctx, settled_page(node), month);
}

task<Result<void>> note_history_missing(Books& books, Context ctx, WallMicros now) {
  return note_time(books, ctx, kRecoveryPage, beginning_of_next_month(now));
}

task<Result<void>> note_history_loaded(Books& books, Context ctx) { return note_time(books, ctx, kRecoveryPage, 0); }

task<Result<std::string>> why_not_final(metadata::Metadata& metadata, Books& books, const Clock& clock, Context ctx,
                                        WallMicros end) {
  if (clock.wall() < end) co_return std::string("the month is not over yet");
  if (clock.believed() < end) co_return std::string("the cluster's clock has jumped; see: gabion admin clock");
  CO_TRY(const WallMicros missing_before, co_await read_noted_time(books, ctx, kRecoveryPage));
  if (end <= missing_before) co_return std::string("the recovery has not loaded the usage history yet");
  CO_TRY(const auto cluster, co_await metadata.cluster_state(ctx));
  for (const metadata::NodeInfo& node : cluster.state.nodes()) {
    if (node.out()) continue;
    const NodeId id{node.id()};
    CO_TRY(const WallMicros settled, co_await read_noted_time(books, ctx, settled_page(id)));
    if (settled < end) co_return fmt::format("node {} has not saved its last counts of the month yet", to_string(id));
  }
  CO_TRY(const auto stock, co_await books.list(ctx, stock_page(end / kHour - 1), stock_page(clock.wall() / kHour + 1), 1));
  co_return std::string(stock.empty() ? "the storage at the end of the month is not recorded yet" : "");
}

}  // namespace gabion::gateway::usage
