#include "server/edges/edge_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::serve {
namespace {

constexpr const char* kActiveEdges = "edges/active/";
constexpr const char* kRemovedEdges = "edges/removed/";
constexpr std::size_t kEdgesMax = 1000;
constexpr int kEdgeWriteAttempts = 8;
constexpr std::chrono::seconds kEdgeViewAge(1), kEdgeRecordsTimeout(2);

Error edge_is_busy(std::string_view name) {
  return {Errc::conflict, fmt::format("the edge {} was changed meanwhile; try again", name)};
}

}  // namespace

task<void> EdgeStore::stop() {
  co_await Periodic::stop();
  co_await store_counts();
}

task<Result<void>> EdgeStore::step(Context) {
  co_await store_counts();
  co_return Result<void>();
}

Context EdgeStore::bounded_context(Duration timeout) const {
  Context ctx;
  ctx.deadline = clock_.now() + timeout;
  return ctx;
}

task<Result<std::vector<EdgeRecord>>> EdgeStore::list(Context ctx, Which which) {
  CO_TRY(auto records, co_await records_.read<EdgeRecord>(ctx, which == Which::active ? kActiveEdges : "edges/"));
  std::vector<EdgeRecord> out;
  for (Stored& record : records) {
    // An interrupted removal leaves both records. The active one comes first.
    if (std::ranges::find(out, record.value.id(), &EdgeRecord::id) == out.end()) out.push_back(std::move(record.value));
  }
  co_return out;
}

task<Result<EdgeStore::Stored>> EdgeStore::find_stored(Context ctx, std::string name) {
  CO_TRY(auto found, co_await records_.read<EdgeRecord>(ctx, kActiveEdges + name));
  if (!found.empty() && found.front().value.name() == name) co_return std::move(found.front());
  co_return Error(Errc::not_found, fmt::format("there is no edge {}", name));
}

task<Result<EdgeRecord>> EdgeStore::find(Context ctx, std::string name) {
  CO_TRY(Stored stored, co_await find_stored(ctx, std::move(name)));
  co_return std::move(stored.value);
}

task<Result<void>> EdgeStore::add(Context ctx, EdgeRecord edge) {
  CO_TRY(const std::size_t count, co_await records_.count(ctx, kActiveEdges));
  if (count >= kEdgesMax) co_return Error(Errc::too_large, "a cluster has at most 1000 edges");
  const auto written = co_await records_.replace(ctx, kActiveEdges + edge.name(), 0, edge.SerializeAsString());
  expire_view();
  if (written || written.error().code != Errc::conflict) co_return written;
  co_return Error(Errc::already_exists, fmt::format("the edge {} already exists", edge.name()));
}

task<Result<EdgeRecord>> EdgeStore::change(Context ctx, std::string name, Edit edit) {
  for (int attempt = 0; attempt < kEdgeWriteAttempts; ++attempt) {
    CO_TRY(Stored stored, co_await find_stored(ctx, name));
    CO_CHECK(edit(stored.value));
    const auto written = co_await records_.replace(ctx, stored.key, stored.revision, stored.value.SerializeAsString());
    expire_view();
    if (written) co_return std::move(stored.value);
    if (written.error().code != Errc::conflict) co_return written.error();
  }
  co_return edge_is_busy(name);
}

task<Result<void>> EdgeStore::remove(Context ctx, std::string name) {
  CO_TRY(Stored stored, co_await find_stored(ctx, name));
  EdgeRecord removed = stored.value;
  removed.clear_secret();
  removed.set_removed_us(clock_.wall());
  CO_CHECK(co_await records_.write(ctx, kRemovedEdges + removed.id(), removed.SerializeAsString()));
  for (int attempt = 0; attempt < kEdgeWriteAttempts; ++attempt) {
    CO_CHECK(co_await records_.erase(ctx, stored.key, stored.revision));
    expire_view();
    auto left = co_await find_stored(ctx, name);
    if (!left && left.error().code != Errc::not_found) co_return left.error();
    if (!left || left->value.id() != removed.id()) co_return Result<void>();
    stored = *std::move(left);
  }
  co_return edge_is_busy(name);
}

task<void> EdgeStore::store_counts() {
  std::map<std::string, Pending> all;
  {
    const std::lock_guard lock(mutex_);
    all = pending_;
  }
  const TimePoint end = clock_.now() + kEdgeRecordsTimeout;
  for (const auto& [id, pending] : all) {
    if (stopping() && clock_.now() >= end) break;
    if (pending.counts->requests + pending.counts->downloads + pending.counts->fills != 0) co_await store_counts_of(id, pending);
  }
}

task<void> EdgeStore::store_counts_of(std::string id, Pending pending) {
  gateway::edge::Counts& counts = *pending.counts;
  const std::uint64_t requests = counts.requests.exchange(0);
  const std::uint64_t downloads = counts.downloads.exchange(0), download_bytes = counts.download_bytes.exchange(0);
  const std::uint64_t fills = counts.fills.exchange(0), fill_bytes = counts.fill_bytes.exchange(0);
  const Edit add_counts = [&](EdgeRecord& edge) -> Result<void> {
    if (edge.id() != id) return Error(Errc::not_found, "another edge has the name now");
    edge.set_seen_us(clock_.wall());
    edge.set_requests(edge.requests() + requests);
    edge.set_downloads(edge.downloads() + downloads);
    edge.set_download_bytes(edge.download_bytes() + download_bytes);
    edge.set_fills(edge.fills() + fills);
    edge.set_fill_bytes(edge.fill_bytes() + fill_bytes);
    return {};
  };
  const auto stored = co_await change(bounded_context(kEdgeRecordsTimeout), pending.name, add_counts);
  if (stored || stored.error().code == Errc::unknown_outcome) co_return;
  if (stored.error().code == Errc::not_found) {
    const std::lock_guard lock(mutex_);
    pending_.erase(id);
    co_return;
  }
  counts.requests += requests;
  counts.downloads += downloads;
  counts.download_bytes += download_bytes;
  counts.fills += fills;
  counts.fill_bytes += fill_bytes;
}

void EdgeStore::expire_view() {
  const std::lock_guard lock(mutex_);
  view_expires_ = TimePoint::min();
}

std::optional<EdgeStore::EdgePtr> EdgeStore::recent(std::string_view id) const {
  const std::lock_guard lock(mutex_);
  if (clock_.now() >= view_expires_) return std::nullopt;
  const auto found = view_.find(id);
  return found == view_.end() ? nullptr : found->second;
}

std::shared_ptr<gateway::edge::OpenedContents> EdgeStore::opened_contents() {
  const std::lock_guard lock(mutex_);
  if (const auto known = keys_.known(); known != opened_under_.lock()) {
    opened_under_ = known;
    opened_ = std::make_shared<gateway::edge::OpenedContents>();
  }
  return opened_;
}

task<void> EdgeStore::refresh() {
  // The view must not outlast the lease on the keys that were read with it.
  const Context ctx = bounded_context(gateway::data::KeyStore::kLease - kEdgeViewAge);
  const auto keys_read = co_await keys_.catch_up(ctx);
  const auto records = co_await records_.read<EdgeRecord>(ctx, kActiveEdges);
  const std::lock_guard lock(mutex_);
  view_.clear();
  view_expires_ = clock_.now() + kEdgeViewAge;
  if (!keys_read || !records) co_return;
  for (const Stored& stored : *records) {
    const EdgeRecord& record = stored.value;
    Pending& pending = pending_[record.id()];
    pending.name = record.name();
    gateway::edge::Edge edge{record.secret(), {}, record.tenant(), record.bucket_id(), record.cache_bytes(), pending.counts};
    for (const std::string& text : record.addresses()) {
      if (const auto range = parse_address_range(text)) edge.addresses.push_back(*range);
    }
    view_[record.id()] = std::make_shared<const gateway::edge::Edge>(std::move(edge));
  }
}

}  // namespace gabion::serve
