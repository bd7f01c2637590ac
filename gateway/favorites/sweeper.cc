#include "gateway/favorites/sweeper.h"

#include <chrono>

#include "common/log.h"
#include "gateway/iam/directory.h"
#include "metadata/metadata.h"

namespace gabion::gateway::favorites {

Sweeper::Sweeper(Store& store, metadata::Metadata& metadata, iam::Directory& directory, Clock& clock)
    : Periodic(clock, {"favorites", "cannot delete the favorites of deleted users and disks", std::chrono::hours(24)}),
      store_(store),
      metadata_(metadata),
      directory_(directory),
      clock_(clock) {}

Context Sweeper::step_context() const {
  Context ctx;
  ctx.priority = Priority::background;
  ctx.deadline = clock_.now() + std::chrono::seconds(10);
  return ctx;
}

task<Result<void>> Sweeper::sweep() {
  Result<void> outcome;
  for (std::string after;;) {
    CO_TRY(const auto pages, co_await store_.list(step_context(), after));
    if (pages.empty()) co_return outcome;
    // After the listing, so that the directory knows every user that has one of these pages.
    CO_CHECK(co_await directory_.catch_up(step_context()));
    for (const std::string& page : pages) {
      if (stopping()) co_return outcome;
      const auto judged = co_await erase_if_orphaned(page);
      if (!judged && judged.error().code != Errc::not_found) outcome = judged;
    }
    after = pages.back();
  }
}

task<Result<void>> Sweeper::erase_if_orphaned(std::string page) {
  const Context ctx = step_context();
  CO_TRY(const Record record, co_await store_.read(ctx, page));
  const auto disk = co_await metadata_.bucket(ctx, record.disk());
  if (!disk && disk.error().code != Errc::not_found) co_return disk.error();
  const iam::TenantPtr tenant = directory_.tenant(record.tenant());
  const bool has_user = tenant && (tenant->data().tenant.id() == record.user() || tenant->user(record.user()) != nullptr);
  if (has_user && disk && disk->id() == record.bucket()) co_return Result<void>();
  CO_CHECK(co_await store_.erase(ctx, page));
  LOG(info, "favorites", "deleted the favorites of a deleted user or disk", field("disk", record.disk()),
      field("user", record.user()));
  co_return Result<void>();
}

}  // namespace gabion::gateway::favorites
