// The operations of Disks and Trees that only a mounted file system needs.
#include <algorithm>

#include "common/bytes.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/swift_quotas.h"

namespace gabion::gateway::objects {
namespace {

void apply_quota(Space& space, std::uint64_t quota, std::uint64_t used) {
  const std::uint64_t left = quota - std::min(quota, used);
  if (space.available && *space.available <= left) return;
  space.available = left;
  space.used = used;
}

}  // namespace

task<Outcome<std::optional<Space>>> Disks::space(const Call& call) const {
  const metadata::BucketId disk = call.bucket.record.id();
  if (call.bucket.share) co_return std::optional<Space>();
  Space out;
  if (disk != 0) {
    if (!is_own(call, call.bucket.record) || role(call) == ROLE_NONE) co_return std::optional<Space>();
    std::vector<metadata::BucketId> disks(1, disk);
    CO_TRY(const auto counts, co_await count_current(backend_, call, std::move(disks)));
    out.used = counts.front().bytes;
    const Container* const container = call.bucket.container.get();
    if (container != nullptr && container->has_quota_bytes()) apply_quota(out, container->quota_bytes(), out.used);
  }
  if (call.state.permit != nullptr) {
    CO_TRY(const auto quotas, answered(call, co_await call.state.permit->byte_quotas(disk)));
    for (const limits::ByteQuota& quota : quotas) apply_quota(out, quota.limit, quota.used);
  }
  co_return disk != 0 || out.available ? std::optional(out) : std::nullopt;
}

task<Outcome<WallMicros>> Trees::last_change(const Call& call) const {
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  if (call.bucket.share) co_return call.bucket.share->changed;
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_MOMENT);
  request.set_time_us(UINT64_MAX);
  CO_TRY(const auto page, answered(call, co_await backend_.metadata.tree(call.context, std::move(request))));
  const std::string& time = page.next().text();
  co_return time.size() == sizeof(WallMicros) ? load_be64(time.data()) : WallMicros{0};
}

task<Outcome<>> Trees::erase_redundant_version(const Call& call, const std::string& path,
                                               const metadata::Version& version) const {
  if (!call.identity || call.bucket.record.mfa_delete()) co_return Failure(s3::kAccessDenied);
  CO_CHECK(authorize_tagged(backend_, call, call.bucket, "s3:PutObject", path, version.tags()));
  KnownBucket managed = call.bucket;
  managed.record.set_home_of(call.identity->id);
  CO_CHECK(authorize_tagged(backend_, call, managed, "s3:DeleteObjectVersion", path, version.tags()));
  metadata::Command command;
  // Its event is that of expired history. Receivers would take ObjectRemoved for the end of the file.
  command.mutable_origin()->set_cause(metadata::CAUSE_EXPIRATION);
  set_origin(call, metadata::CAUSE_EXPIRATION, command);
  metadata::DeleteObject& removal = *command.mutable_delete_object();
  removal.set_bucket(call.bucket.record.id());
  removal.set_key(path);
  removal.set_version_id(version.version_id());
  removal.set_if_noncurrent(true);
  CO_CHECK(co_await commit(backend_, call, std::move(command)));
  co_return Outcome<>();
}

}  // namespace gabion::gateway::objects
