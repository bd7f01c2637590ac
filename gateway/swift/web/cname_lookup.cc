#include "gateway/swift/web/cname_lookup.h"

#include <algorithm>

#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kDomainNameBytesMax = 253;

std::string domain_name_of(std::string_view host) { return to_lower(host.substr(0, host.find(':'))); }

// Has a dot, and ends in a letter, unlike an address.
bool is_domain_name(std::string_view name) {
  return name.size() <= kDomainNameBytesMax && name.find('.') != std::string_view::npos && name.back() >= 'a' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos;
}

}  // namespace

bool CnameLookup::needs_lookup(std::string_view host) const {
  const std::string name = domain_name_of(host);
  if (!is_domain_name(name)) return false;
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(name);
  return found == cache_.end() || clock_.now() >= found->second.until;
}

std::string CnameLookup::target_of(std::string_view host) const {
  const std::string name = domain_name_of(host);
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(name);
  return found == cache_.end() ? std::string() : found->second.target;
}

task<Result<CnameLookup::Entry>> CnameLookup::follow(std::string name, const IsTarget& is_target) const {
  std::chrono::seconds lifetime = kLifetimeMax;
  for (int depth = 0; depth < kDepthMax; ++depth) {
    CO_TRY(const auto alias, co_await query_(name));
    if (!alias) break;
    name = alias->target;
    lifetime = std::clamp(alias->lifetime, kLifetimeMin, lifetime);
    if (is_target(name)) co_return Entry{name, clock_.now() + lifetime};
  }
  co_return Entry{"", clock_.now() + lifetime};
}

task<void> CnameLookup::look_up(std::string host, IsTarget is_target) {
  const std::string name = domain_name_of(host);
  std::shared_ptr<Event> done;
  {
    const std::lock_guard lock(mutex_);
    if (!running_.contains(name) && running_.size() == kConcurrentMax) co_return;
    const auto [lookup, is_new] = running_.try_emplace(name);
    if (!is_new) done = lookup->second.emplace_back(std::make_shared<Event>());
  }
  if (done) co_return co_await done->wait();
  auto found = co_await follow(name, is_target);
  if (!found) LOG(debug, "swift", "CNAME lookup failed", field("host", name), field("error", found.error().message));
  const std::lock_guard lock(mutex_);
  // Names that are no alias are evicted first, so a flood of them does not displace real sites.
  if (cache_.size() >= kCachedMax) {
    std::erase_if(cache_, [](const auto& entry) { return entry.second.target.empty(); });
    while (cache_.size() > kCachedMax / 4 * 3) cache_.erase(cache_.begin());
  }
  if (found) {
    cache_[name] = *std::move(found);
  } else {
    cache_[name].until = clock_.now() + kLifetimeMin;
  }
  for (const auto& waiter : running_[name]) waiter->set();
  running_.erase(name);
}

}  // namespace gabion::gateway::swift::front
