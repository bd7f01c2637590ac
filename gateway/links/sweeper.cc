#include "gateway/links/sweeper.h"

#include <chrono>
#include <string>

#include "metadata/metadata.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kSweptAtOnce = 1000;
constexpr WallMicros kSweepDay = 86'400'000'000;
// A younger entry may belong to a link that is being created, or to a disk that this gateway does not know yet.
constexpr WallMicros kSweptAgeMin = 3'600'000'000;
constexpr Duration kSweepStepMax = std::chrono::seconds(10);

}  // namespace

Sweeper::Sweeper(Store& store, metadata::Metadata& metadata, Clock& clock)
    : Periodic(clock, {"links", "cannot delete old share links", std::chrono::microseconds(kSweepDay)}),
      store_(store),
      metadata_(metadata),
      clock_(clock) {}

task<Result<void>> Sweeper::sweep(Context ctx) {
  Result<void> outcome;
  std::string after;
  for (;;) {
    ctx.deadline = clock_.now() + kSweepStepMax;
    CO_TRY(const auto entries, co_await store_.list(ctx, index_prefix(), after, kSweptAtOnce));
    for (const IndexEntry& entry : entries) {
      if (stopping()) co_return outcome;
      ctx.deadline = clock_.now() + kSweepStepMax;
      const auto judged = co_await erase_if_dead(ctx, entry);
      if (!judged) outcome = judged;
    }
    if (entries.size() < kSweptAtOnce) co_return outcome;
    after = entries.back().name;
  }
}

task<Result<void>> Sweeper::erase_if_dead(Context ctx, const IndexEntry& entry) {
  const WallMicros now = clock_.believed();
  if (now < entry.created + kSweptAgeMin) co_return Result<void>();
  const auto link = co_await store_.read(ctx, entry.id);
  if (!link && link.error().code != Errc::not_found) co_return link.error();
  bool is_dead =
      !link || (link->has_expires_us() && link->expires_us() < now && now - link->expires_us() >= kExpiredDaysKept * kSweepDay);
  if (!is_dead) {
    const auto disk = co_await metadata_.bucket(ctx, link->disk());
    if (!disk && disk.error().code != Errc::not_found) co_return disk.error();
    is_dead = !disk || disk->id() != link->bucket();
  }
  if (!is_dead) co_return Result<void>();
  co_return co_await store_.erase(ctx, entry);
}

}  // namespace gabion::gateway::links
