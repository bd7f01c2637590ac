#include "gateway/favorites/store.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace gabion::gateway::favorites {
namespace {

constexpr int kUpdateAttempts = 40;
constexpr std::uint64_t kBackoffMillisMax = 50;
constexpr std::size_t kPagesListed = 1000;

}  // namespace

std::string page_of(const Record& record) {
  return fmt::format("{:016x}/{}/{}", record.bucket(), record.user(), record.opened_as());
}

task<Result<Record>> Store::read(Context ctx, std::string page) {
  CO_TRY(const std::string content, co_await books_.read(ctx, page));
  Record record;
  if (!record.ParseFromString(content) || page_of(record) != page) {
    co_return Error(Errc::corrupt, "cannot parse the favorites " + page);
  }
  co_return record;
}

// The sequence is read before the content: if the write succeeds, the page has not changed since.
task<Result<void>> Store::update(Context ctx, Record empty, Edit edit) {
  const std::string page = page_of(empty);
  for (int attempt = 0; attempt < kUpdateAttempts; ++attempt) {
    CO_TRY(const std::uint64_t sequence, co_await books_.sequence_of(ctx, page));
    const auto stored = co_await read(ctx, page);
    if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
    Record record = stored ? *stored : empty;
    const std::string before = record.SerializeAsString();
    edit(record);
    std::string after = record.SerializeAsString();
    if (after == before) co_return Result<void>();
    const auto written = co_await books_.write(ctx, page, std::move(after), sequence);
    if (written) co_return Result<void>();
    if (written.error().code != Errc::conflict) co_return written.error();
    co_await clock_.sleep(std::chrono::milliseconds(1 + rng_.below(kBackoffMillisMax)));
  }
  co_return Error(Errc::exhausted, "other requests keep changing the favorites " + page);
}

task<Result<void>> Store::erase(Context ctx, std::string page) { return books_.erase(ctx, {std::move(page)}); }

task<Result<std::vector<std::string>>> Store::list(Context ctx, std::string after) {
  return books_.list(ctx, std::move(after), "~", kPagesListed);
}

}  // namespace gabion::gateway::favorites
