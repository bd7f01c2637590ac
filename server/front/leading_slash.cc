#include "server/front/leading_slash.h"

#include <fmt/format.h>

#include "common/typed.h"
#include "gateway/objects/names.h"
#include "metadata/record_follower.h"

namespace gabion::serve {
namespace {

constexpr const char* kDropsSlashRecord = "settings/leading-slash";

struct AnyRecord {
  static bool ParseFromString(const std::string&) { return true; }  // NOLINT(readability-identifier-naming): as in protobuf
};

task<Result<void>> check_keys_of(Context ctx, metadata::Metadata& metadata, metadata::Bucket bucket) {
  constexpr std::size_t kKeysLookedAt = 100;  // those of only slashes stay reachable
  metadata::ListRequest request;
  request.bucket = bucket.id();
  request.prefix = "/";
  request.limit = kKeysLookedAt;
  CO_TRY(const auto page, co_await metadata.list_objects(ctx, std::move(request)));
  for (const auto& object : page.objects) {
    if (!gateway::objects::has_leading_slash(object.key)) continue;
    co_return Error(Errc::invalid, fmt::format("s3.leading_slash = \"drop\" would hide the key '{}' of the bucket {}. Start with "
                                               "--leading-slash keep, and rename such keys before you change the setting",
                                               printable(object.key), bucket.name()));
  }
  co_return Result<void>();
}

}  // namespace

task<Result<void>> check_leading_slash(bool drops, metadata::Metadata& metadata, Clock& clock) {
  const auto soon = [&clock] { return Context{.deadline = clock.now() + std::chrono::seconds(20)}; };
  metadata::RecordFollower& records = metadata.follower();
  const auto found = co_await records.read<AnyRecord>(soon(), kDropsSlashRecord);
  const bool has_passed = found && !found->empty();
  // Failed writes are repeated at the next start, so that a full store still starts.
  if (!drops) {
    if (has_passed) (void)co_await records.erase(soon(), kDropsSlashRecord, found->front().revision);
    co_return Result<void>();
  }
  if (has_passed) co_return Result<void>();
  CO_TRY(const auto buckets, co_await metadata.buckets(soon()));
  for (const metadata::Bucket& bucket : buckets) {
    if (!metadata::is_disk(bucket.id())) CO_CHECK(co_await check_keys_of(soon(), metadata, bucket));
  }
  (void)co_await records.write(soon(), kDropsSlashRecord, "drop");
  co_return Result<void>();
}

}  // namespace gabion::serve
