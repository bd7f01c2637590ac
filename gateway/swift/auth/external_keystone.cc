#include "gateway/swift/auth/external_keystone.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/swift/auth/keystone_documents.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::size_t kExternalTokenMax = 4096;

Error rejected_token() { return {Errc::denied, "The token is not valid. Sign in again."}; }

// Only ids that Keystone generates may name a tenant implicitly: others, such as "default", could name an unrelated one.
bool is_generated_id(std::string_view id) { return id.size() == 32 && id.find_first_not_of("0123456789abcdef") == id.npos; }

bool has_role(const std::vector<std::string>& roles, const std::vector<std::string>& wanted) {
  return std::ranges::find_first_of(roles, wanted, equals_ignoring_case) != roles.end();
}

}  // namespace

ExternalKeystone::ExternalKeystone(Options options, Send send, const iam::Directory& directory, Clock& clock)
    : options_(std::move(options)), send_(std::move(send)), directory_(directory), clock_(clock) {
  std::string& target = options_.address.target;
  while (target.ends_with('/')) target.pop_back();
  if (!target.ends_with("/v3")) target += "/v3";
  target += "/auth/tokens?nocatalog";
}

std::string_view ExternalKeystone::tenant_of(std::string_view project_id) const {
  const auto found = options_.projects.find(project_id);
  return found == options_.projects.end() ? std::string_view() : found->second;
}

task<Result<ExternalKeystone::Validated>> ExternalKeystone::find_unexpired(std::string token) {
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (token.size() > kExternalTokenMax || !std::ranges::all_of(token, is_visible)) co_return rejected_token();
  CO_TRY(Validated validated, co_await find_or_validate(std::move(token)));
  if (clock_.wall() >= validated.expires_us) co_return Error(Errc::denied, "The token has expired. Sign in again.");
  co_return validated;
}

task<Result<bool>> ExternalKeystone::is_service(std::string token) {
  CO_TRY(const Validated validated, co_await find_unexpired(std::move(token)));
  co_return validated.is_service;
}

task<Result<iam::IdentityPtr>> ExternalKeystone::identify(std::string token) {
  CO_TRY(const Validated validated, co_await find_unexpired(std::move(token)));
  if (validated.project_id.empty()) co_return Error(Errc::denied, "The token is not scoped to a project.");
  std::string_view tenant = tenant_of(validated.project_id);
  if (tenant.empty() && is_generated_id(validated.project_id)) tenant = validated.project_id;
  iam::IdentityPtr identity = iam::make_stand_in(directory_, tenant, validated.user_id, validated.rights);
  if (!identity && directory_.traits(tenant).suspended) co_return iam::account_suspended();
  if (!identity) co_return Error(Errc::denied, "The token's project is not mapped to an active tenant.");
  co_return identity;
}

task<Result<ExternalKeystone::Validated>> ExternalKeystone::find_or_validate(std::string token) {
  const std::string key = sha256(as_bytes(token));
  std::shared_ptr<Pending> pending;
  std::shared_ptr<Event> done;
  {
    const std::lock_guard lock(mutex_);
    const auto cached = cache_.find(key);
    if (cached != cache_.end() && clock_.now() < cached->second.until) co_return cached->second.result;
    if (const auto running = pending_.find(key); running != pending_.end()) {
      pending = running->second;
      done = pending->waiters.emplace_back(std::make_shared<Event>());
    } else if (pending_.size() < kConcurrentMax) {
      pending = pending_[key] = std::make_shared<Pending>();
    } else {
      co_return Error(Errc::exhausted, "Too many tokens are waiting for Keystone. Please try again.");
    }
  }
  if (done) {
    co_await done->wait();
    co_return pending->result;
  }
  Result<Validated> result = co_await validate(std::move(token));
  const std::lock_guard lock(mutex_);
  if (result || result.error().code == Errc::denied) {
    remember(key, result);
  } else {
    if (clock_.now() >= next_warning_) {
      LOG(warn, "swift", "cannot validate tokens with Keystone", field("error", result.error().message));
      next_warning_ = clock_.now() + std::chrono::minutes(1);
    }
    result = Error(Errc::unavailable, "Keystone is unavailable. Please try again.");
  }
  pending->result = result;
  pending_.erase(key);
  for (const auto& waiter : pending->waiters) waiter->set();
  co_return result;
}

// Rejected tokens are evicted first, so a flood of them does not displace valid ones.
void ExternalKeystone::remember(const std::string& key, const Result<Validated>& result) {
  const TimePoint now = clock_.now();
  if (cache_.size() >= kCachedMax) {
    std::erase_if(cache_, [&](const auto& entry) { return !entry.second.result || now >= entry.second.until; });
    while (cache_.size() > kCachedMax / 4 * 3) cache_.erase(cache_.begin());
  }
  cache_[key] = {result, now + (result ? kValidFor : kInvalidFor)};
}

task<Result<ExternalKeystone::Validated>> ExternalKeystone::validate(std::string token) {
  curl::Request request;
  request.url = options_.address.url();
  request.headers.push_back({"X-Auth-Token", token});
  request.headers.push_back({"X-Subject-Token", token});
  request.headers.push_back({"Accept", "application/json"});
  const auto response = co_await send_(std::move(request));
  if (!response) co_return response.error().as(Errc::unavailable);
  if (response->status == 401 || response->status == 404) co_return rejected_token();
  if (response->status != 200) co_return Error(Errc::unavailable, fmt::format("it responded with status {}", response->status));
  CO_TRY(const KeystoneToken parsed, parse_validation(response->body));
  co_return Validated{parsed.user_id, parsed.project_id, rights_of(parsed.roles), has_role(parsed.roles, options_.service_roles),
                      parsed.expires_us};
}

iam::StandInRights ExternalKeystone::rights_of(const std::vector<std::string>& roles) const {
  if (has_role(roles, options_.reseller_roles)) return iam::StandInRights::reseller;
  if (has_role(roles, options_.operator_roles)) return iam::StandInRights::full;
  return has_role(roles, options_.reader_roles) ? iam::StandInRights::read : iam::StandInRights::none;
}

}  // namespace gabion::gateway::swift
