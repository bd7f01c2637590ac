#include "gateway/usage/closing.h"

#include <fmt/format.h>

#include "common/text.h"
#include "metadata/level.h"

namespace gabion::gateway::usage {
namespace {

std::string settled_page(NodeId node) { return "settled/" + to_string(node); }

// 0: the node has noted nothing.
task<Result<WallMicros>> settled_before(Books& books, Context ctx, NodeId node) {
  const auto noted = co_await books.read(ctx, settled_page(node));
  if (!noted && noted.error().code != Errc::not_found) co_return noted.error();
  co_return noted ? parse_iso_date(*noted).value_or(0) : WallMicros{0};
}

}  // namespace

task<Result<void>> note_settled(Books& books, Context ctx, NodeId node, WallMicros month) {
  CO_TRY(const WallMicros noted, co_await settled_before(books, ctx, node));
  if (noted == month) co_return Result<void>();
  CO_TRY(const std::uint64_t sequence, co_await books.sequence_of(ctx, settled_page(node)));
  CO_CHECK(co_await books.write(ctx, settled_page(node), iso_date(month), sequence));
  co_return Result<void>();
}

task<Result<std::string>> why_not_final(metadata::Metadata& metadata, Books& books, const Clock& clock, Context ctx,
                                        WallMicros end) {
  if (clock.wall() < end) co_return std::string("the month is not over yet");
  if (clock.believed() < end) co_return std::string("the cluster's clock has jumped; see: gabion admin clock");
  CO_TRY(const auto cluster, co_await metadata.cluster_state(ctx));
  if (cluster.state.level() < metadata::kLevelHosting) {
    co_return std::string("the upgrade is not finished; run: gabion admin upgrade finish");
  }
  for (const metadata::NodeInfo& node : cluster.state.nodes()) {
    if (node.out()) continue;
    const NodeId id{node.id()};
    CO_TRY(const WallMicros settled, co_await settled_before(books, ctx, id));
    if (settled < end) co_return fmt::format("node {} has not saved its last counts of the month yet", to_string(id));
  }
  CO_TRY(const auto stock, co_await books.list(ctx, stock_page(end / kHour - 1), stock_page(clock.wall() / kHour + 1), 1));
  co_return std::string(stock.empty() ? "the storage at the end of the month is not recorded yet" : "");
}

}  // namespace gabion::gateway::usage
