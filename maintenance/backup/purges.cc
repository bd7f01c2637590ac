#include "maintenance/backup/purges.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::backup {
namespace {

// The order has deleted this bucket. One that was made under the same names since then is another one.
bool has_deleted(const gateway::data::Destruction& what, const repository::BucketInfo& info) {
  if (what.tenant().empty() || !what.object().empty()) return false;
  if (!what.bucket().empty()) return info.bucket().id() == what.bucket_number();
  return info.bucket().owner() == what.tenant() && info.deleted_us() != 0 && info.bucket().created_us() <= what.removed_us();
}

}  // namespace

task<Result<gateway::data::Destruction>> find_order(Context ctx, gateway::data::KeyStore& keys, std::string id) {
  CO_CHECK(co_await keys.catch_up(ctx));
  const auto known = keys.known();
  const auto parsed = gateway::data::KeyId::from_hex(id);
  const auto found = parsed ? known->destructions.find(*parsed) : known->destructions.end();
  if (found != known->destructions.end()) co_return *found->second;
  co_return Error(Errc::not_found, fmt::format("there is no destruction order '{}'", id));
}

bool may_hold(const Definition& definition, const gateway::data::Destruction& what, const gateway::data::KnownKeys& known) {
  if (what.removed_us() != 0 && definition.since_us() > what.removed_us()) return false;
  if (definition.tenant().empty()) return true;
  if (what.tenant().empty()) {
    return std::any_of(what.keys().begin(), what.keys().end(), [&](const gateway::data::KeyUpTo& up_to) {
      const auto id = gateway::data::KeyId::from_raw(up_to.id());
      const auto key = id ? known.find(*id) : nullptr;
      return !key || key->record.tenant() == definition.tenant();
    });
  }
  const bool other_bucket = !what.bucket().empty() && !definition.bucket().empty() && what.bucket() != definition.bucket();
  return what.tenant() == definition.tenant() && !other_bucket;
}

bool concerns(const gateway::data::Destruction& what, const repository::SavedBucket& bucket) {
  // A destroyed key may have been used in any bucket, through copies.
  return what.bucket().empty() || bucket.info.bucket().id() == what.bucket_number();
}

task<Result<repository::Removed>> purge(repository::Repository repository, gateway::data::Destruction what,
                                        repository::SavedBucket bucket, repository::Pace pace) {
  // An interrupted purge is finished.
  if (bucket.purged_us != 0 || has_deleted(what, bucket.info)) {
    co_return co_await repository::purge_bucket(repository, bucket.id, pace);
  }
  if (!what.object().empty()) {
    co_return co_await repository::purge_object(repository, bucket.id, what.object(), what.ordered_us(), pace);
  }
  repository::Removed sum;
  for (const gateway::data::KeyUpTo& key : what.keys()) {
    CO_TRY(const repository::Removed removed, co_await repository::purge_key(repository, bucket.id, key.id()));
    add_removed(sum, removed);
  }
  co_return sum;
}

void add_removed(repository::Removed& sum, const repository::Removed& more) {
  sum.rows += more.rows;
  sum.rewritten_packs += more.rewritten_packs;
  sum.files += more.files;
  sum.bytes += more.bytes;
  sum.waiting_files += more.waiting_files;
  sum.locked_files += more.locked_files;
}

}  // namespace gabion::backup
