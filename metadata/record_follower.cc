#include "metadata/record_follower.h"

namespace gabion::metadata {
namespace {

constexpr std::size_t kFollowedPerPage = 1000;

Record record_with(std::string key, std::string value) {
  Record record;
  record.set_key(std::move(key));
  record.set_value(std::move(value));
  return record;
}

}  // namespace

Metadata::Metadata() : follower_(std::make_unique<RecordFollower>(*this)) {}
Metadata::~Metadata() = default;

task<Result<void>> RecordFollower::look(Context ctx, Reader reader) {
  for (;;) {
    RecordPosition since;
    {
      const std::lock_guard lock(mutex_);
      since = position_;
    }
    CO_TRY(RecordPage page, co_await metadata_.records(ctx, since, kFollowedPerPage));
    const std::lock_guard lock(mutex_);
    if (since.after == position_.after && since.began == position_.began) {
      if (page.anew) records_.clear();
      reloads_ += page.anew ? 1 : 0;
      for (Record& record : page.records) {
        if (record.erased())
          records_.erase(record.key());
        else
          records_[record.key()].Swap(&record);
      }
      position_ = page.next;
      is_whole_ = !page.more;
    } else if (page.more || page.anew || position_.after < page.next.after) {
      continue;  // another caller has applied a page first, and it does not reach as far
    }
    if (!is_whole_) continue;
    reader(records_, {reloads_, position_.after});
    co_return Result<void>();
  }
}

task<Result<void>> RecordFollower::visit(Context ctx, std::string prefix, std::function<void(const Record&)> visitor) {
  return look(ctx, [prefix = std::move(prefix), visitor = std::move(visitor)](const Records& records, Version) {
    for (auto it = records.lower_bound(prefix); it != records.end() && it->first.starts_with(prefix); ++it) visitor(it->second);
  });
}

task<Result<std::size_t>> RecordFollower::count(Context ctx, std::string prefix) {
  std::size_t found = 0;
  const auto add = [&found](const Record&) { ++found; };
  CO_CHECK(co_await visit(ctx, std::move(prefix), add));
  co_return found;
}

task<Result<std::uint64_t>> RecordFollower::change(Context ctx, Record record, std::optional<std::uint64_t> revision) {
  const std::string key = record.key();
  Command command;
  if (revision) {
    RecordCheck& check = *command.mutable_change_records()->add_checks();
    check.set_key(key);
    check.set_revision(*revision);
  }
  *command.mutable_change_records()->add_records() = std::move(record);
  CO_TRY(const CommandResult result, co_await metadata_.commit(ctx, std::move(command)));
  if (result.outcome() == STALE) co_return Error(Errc::conflict, "the record " + key + " was changed meanwhile");
  if (result.outcome() != APPLIED) co_return Error(Errc::internal, "the metadata rejected the record " + key);
  co_return result.revision();
}

task<Result<void>> RecordFollower::write(Context ctx, std::string key, std::string value) {
  CO_CHECK(co_await change(ctx, record_with(std::move(key), std::move(value)), std::nullopt));
  co_return Result<void>();
}

task<Result<void>> RecordFollower::replace(Context ctx, std::string key, std::uint64_t revision, std::string value) {
  CO_CHECK(co_await change(ctx, record_with(std::move(key), std::move(value)), revision));
  co_return Result<void>();
}

task<Result<void>> RecordFollower::erase(Context ctx, std::string key, std::uint64_t revision) {
  Record record = record_with(std::move(key), {});
  record.set_erased(true);
  const auto erased = co_await change(ctx, std::move(record), revision);
  if (!erased && erased.error().code != Errc::conflict) co_return erased.error();
  co_return Result<void>();
}

}  // namespace gabion::metadata
