#include "maintenance/backup/restore/damage.h"

#include "gateway/data/data_store.h"

namespace gabion::backup::restore {

task<Result<void>> DamageCheck::load() {
  namespace data = gateway::data;
  data::HealthRecords records(services_.metadata);
  CO_TRY(const auto lost, co_await records.read<data::LostObject>(services_.soon(), std::string(data::kLostRecords)));
  for (const auto& record : lost) {
    if (record.value.bucket_id() != bucket_) continue;
    listed_.emplace(std::pair(record.value.key(), record.value.version_id()), record);
  }
  CO_TRY(const std::size_t overflows, co_await records.count(services_.soon(), std::string(data::kLostOverflowRecord)));
  reads_all_ = reads_all_ || overflows != 0;
  co_return Result<void>();
}

task<Result<bool>> DamageCheck::is_unreadable(std::string key, metadata::Version version) const {
  if (version.size() == 0) co_return false;
  if (listed_.contains({key, version.version_id()})) co_return true;
  if (!reads_all_ && version.tier() == 0) co_return false;
  const auto done = co_await read(std::move(key), version.version_id());
  if (!done && (done.error().code == Errc::exhausted || done.error().code == Errc::cancelled)) co_return done.error();
  co_return !done;
}

task<Result<void>> DamageCheck::unlist(std::string key, metadata::Version version) const {
  const auto found = listed_.find({key, version.version_id()});
  if (found == listed_.end()) co_return Result<void>();
  gateway::data::HealthRecords records(services_.metadata);
  co_return co_await records.erase(services_.soon(), found->second.key, found->second.revision);
}

task<Result<void>> DamageCheck::read(std::string key, std::string version_id) const {
  CO_TRY(const auto object, co_await services_.metadata.version(services_.soon(), bucket_, std::move(key), std::move(version_id),
                                                                metadata::Metadata::With::manifest));
  Context ctx;
  ctx.priority = Priority::background;
  const std::uint64_t length = std::min<std::uint64_t>(object.version.size(), reads_all_ ? UINT64_MAX : 1);
  CO_TRY(const auto reader,
         co_await services_.data.read(ctx, object.group, object.version.manifest(), object.manifest, 0, length));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return Result<void>();
  }
}

}  // namespace gabion::backup::restore
