#include "gateway/iam/one_time.h"

#include <utility>

namespace gabion::gateway::iam {
namespace {

constexpr WallMicros kNodeSkewMax = WallMicros{15} * 60'000'000;

WallMicros later_time(const Clock& clock) { return std::max(clock.wall(), clock.believed()); }

}  // namespace

OneTime make_one_time(std::string digest, std::string creator, std::chrono::microseconds lifetime, const Clock& clock) {
  OneTime out;
  out.set_digest(std::move(digest));
  out.set_creator(std::move(creator));
  out.set_created_us(later_time(clock));
  out.set_expires_us(out.created_us() + static_cast<WallMicros>(lifetime.count()));
  return out;
}

bool has_expired(const OneTime& secret, const Clock& clock) {
  const WallMicros now = later_time(clock);
  return now >= secret.expires_us() || now + kNodeSkewMax < secret.created_us();
}

bool is_redeemable(const OneTime& secret, std::string_view digest, const TenantView& tenant, const Clock& clock) {
  return secret.digest() == digest && !has_expired(secret, clock) && tenant.identity(secret.creator()) != nullptr;
}

}  // namespace gabion::gateway::iam
