#include "maintenance/backup/restore/damage.h"

#include "gateway/data/data_store.h"

namespace gabion::backup::restore {

task<Result<void>> DamageCheck::load() {
  namespace data = gateway::data;
  metadata::RecordFollower& records = services_.metadata.follower();
  CO_TRY(const auto lost, co_await records.read<data::LostObject>(services_.soon(), std::string(data::kLostRecords)));
  for (const auto& record : lost) {
    if (record.value.bucket_id() != bucket_) continue;
    listed_.emplace(std::pair(record.value.key(), record.value.version_id()), record);
  }
  CO_TRY(const std::size_t overflows, co_await records.count(services_.soon(), std::string(data::kLostOverflowRecord)));
  reads_all_ = reads_all_ || overflows != 0;
  CO_TRY(const auto cluster, co_await services_.metadata.cluster_state(services_.soon()));
  has_tiers_ = !cluster.state.tiers().empty();
  co_return Result<void>();
}

task<Result<bool>> DamageCheck::is_unreadable(std::string key, metadata::Version version) const {
  if (version.size() == 0) co_return false;
  if (listed_.contains({key, version.version_id()})) co_return true;
  // A copy, or a file with the same pieces, can have remote blocks without being in their class.
  if (!reads_all_ && !has_tiers_ && version.tier() == 0) co_return false;
  const auto done = co_await read(std::move(key), version.version_id());
  if (!done && (done.error().code == Errc::exhausted || done.error().code == Errc::cancelled)) co_return done.error();
  co_return !done;
}

task<Result<void>> DamageCheck::unlist(std::string key, metadata::Version version) const {
  const auto found = listed_.find({key, version.version_id()});
  if (found == listed_.end()) co_return Result<void>();
  metadata::RecordFollower& records = services_.metadata.follower();
  co_return co_await records.erase(services_.soon(), found->second.key, found->second.revision);
}

task<Result<void>> DamageCheck::read(std::string key, std::string version_id) const {
  CO_TRY(const auto object, co_await services_.metadata.version(services_.soon(), bucket_, std::move(key), std::move(version_id),
                                                                metadata::Metadata::With::manifest));
  if (reads_all_) co_return co_await read_range(object, 0, object.version.size());
  metadata::Slice whole;
  whole.set_length(object.version.size());
  CO_CHECK(co_await probe_remote_blocks(object, object.manifest, std::move(whole), 0));
  std::uint64_t offset = 0;
  for (const metadata::Slice& slice : object.manifest.slices()) {
    CO_TRY(const metadata::Manifest leaf, co_await services_.metadata.manifest(services_.soon(), object.group, slice.manifest()));
    CO_CHECK(co_await probe_remote_blocks(object, leaf, slice, offset));
    offset += slice.length();
  }
  co_return Result<void>();
}

task<Result<void>> DamageCheck::probe_remote_blocks(const metadata::Object& object, const metadata::Manifest& manifest,
                                                    metadata::Slice slice, std::uint64_t offset) const {
  if (manifest.tier() == 0) co_return Result<void>();
  // The lengths of compressed blocks are not those of their content.
  if (manifest.frames_size() != 0 && manifest.blocks_size() > 1) co_return co_await read_range(object, offset, slice.length());
  if (manifest.blocks_size() == 1) co_return co_await read_range(object, offset, 1);
  std::uint64_t end = 0;
  for (const metadata::Block& block : manifest.blocks()) {
    const std::uint64_t first = std::max(end, slice.offset());
    end += block.length();
    if (first < std::min(end, slice.offset() + slice.length()))
      CO_CHECK(co_await read_range(object, offset + first - slice.offset(), 1));
  }
  co_return Result<void>();
}

task<Result<void>> DamageCheck::read_range(const metadata::Object& object, std::uint64_t offset, std::uint64_t length) const {
  Context ctx;
  ctx.priority = Priority::background;
  CO_TRY(const auto reader,
         co_await services_.data.read(ctx, object.group, object.version.manifest(), object.manifest, offset, length));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return Result<void>();
  }
}

}  // namespace gabion::backup::restore
