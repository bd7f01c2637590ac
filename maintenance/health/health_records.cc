#include "maintenance/health/health_records.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kHealthRecordsPerPage = 1000;

}  // namespace

task<Result<void>> HealthRecords::visit(Context ctx, std::string prefix, Visitor visitor) {
  for (;;) {
    metadata::RecordPosition since;
    {
      const std::lock_guard lock(mutex_);
      since = position_;
    }
    CO_TRY(const metadata::RecordPage page, co_await metadata_.records(ctx, since, kHealthRecordsPerPage));
    const std::lock_guard lock(mutex_);
    if (since.after != position_.after || since.began != position_.began) continue;  // another caller applied a page first
    apply(page);
    if (page.more) continue;
    for (auto it = records_.lower_bound(prefix); it != records_.end() && it->first.starts_with(prefix); ++it) visitor(it->second);
    break;
  }
  co_return Result<void>();
}

void HealthRecords::apply(const metadata::RecordPage& page) {
  if (page.anew) records_.clear();
  for (const metadata::Record& record : page.records) {
    if (!record.key().starts_with(folder_)) continue;
    if (record.erased())
      records_.erase(record.key());
    else
      records_[record.key()] = record;
  }
  position_ = page.next;
}

task<Result<std::size_t>> HealthRecords::count(Context ctx, std::string prefix) {
  std::size_t found = 0;
  const auto add = [&found](const metadata::Record&) { ++found; };
  CO_CHECK(co_await visit(ctx, std::move(prefix), add));
  co_return found;
}

task<Result<void>> HealthRecords::write(Context ctx, std::string key, std::string value) {
  metadata::Command command;
  metadata::Record& record = *command.mutable_change_records()->add_records();
  record.set_key(std::move(key));
  record.set_value(std::move(value));
  CO_TRY(const metadata::CommandResult result, co_await metadata_.commit(ctx, std::move(command)));
  if (result.outcome() != metadata::APPLIED) co_return Error(Errc::internal, "the metadata rejected a health record");
  co_return Result<void>();
}

task<Result<void>> HealthRecords::replace(Context ctx, std::string key, std::uint64_t revision, std::string value) {
  metadata::Command command;
  metadata::RecordCheck& check = *command.mutable_change_records()->add_checks();
  check.set_key(key);
  check.set_revision(revision);
  metadata::Record& record = *command.mutable_change_records()->add_records();
  record.set_key(key);
  record.set_value(std::move(value));
  CO_TRY(const metadata::CommandResult result, co_await metadata_.commit(ctx, std::move(command)));
  if (result.outcome() == metadata::STALE) co_return Error(Errc::conflict, "the record " + key + " was changed meanwhile");
  if (result.outcome() != metadata::APPLIED) co_return Error(Errc::internal, "the metadata rejected the record " + key);
  co_return Result<void>();
}

task<Result<void>> HealthRecords::erase(Context ctx, std::string key, std::uint64_t revision) {
  metadata::Command command;
  metadata::RecordCheck& check = *command.mutable_change_records()->add_checks();
  check.set_key(key);
  check.set_revision(revision);
  metadata::Record& record = *command.mutable_change_records()->add_records();
  record.set_key(std::move(key));
  record.set_erased(true);
  CO_CHECK(co_await metadata_.commit(ctx, std::move(command)));
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
