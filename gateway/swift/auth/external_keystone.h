// ExternalKeystone validates tokens against the operator's Keystone, and maps projects to tenants and roles to rights. Each token
// authorizes its own validation, as Keystone's default policy allows, so no service account is needed. Results are cached, and
// concurrent requests with one token share a validation. Thread-safe. The directory and the clock must outlive it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/async.h"
#include "common/curl/transport.h"
#include "gateway/http/address.h"
#include "gateway/iam/stand_in.h"

namespace gabion::gateway::swift {

class ExternalKeystone {
 public:
  static constexpr auto kValidFor = std::chrono::seconds(60);
  static constexpr auto kInvalidFor = std::chrono::seconds(10);
  static constexpr std::size_t kCachedMax = 16384;
  static constexpr std::size_t kConcurrentMax = 32;  // validations of different tokens

  struct Options {
    http::Address address;                                     // with or without /v3
    std::map<std::string, std::string, std::less<>> projects;  // tenants by project id
    std::vector<std::string> operator_roles, reader_roles, reseller_roles, service_roles;
  };
  using Send = std::function<task<Result<curl::Response>>(curl::Request)>;

  ExternalKeystone(Options options, Send send, const iam::Directory& directory, Clock& clock);

  // denied: Keystone rejects the token, or its project has no active tenant. unavailable or exhausted: try again.
  task<Result<iam::IdentityPtr>> identify(std::string token);
  // Whether the token has a service role. Its project needs no tenant. Errors as above.
  task<Result<bool>> is_service(std::string token);
  // Empty unless the operator has mapped the project.
  std::string_view tenant_of(std::string_view project_id) const;

 private:
  struct Validated {
    std::string user_id, project_id;
    iam::StandInRights rights = iam::StandInRights::none;
    bool is_service = false;
    WallMicros expires_us = 0;
  };
  struct Cached {
    Result<Validated> result = Error();
    TimePoint until;
  };
  struct Pending {
    Result<Validated> result = Error();
    std::vector<std::shared_ptr<Event>> waiters;
  };
  task<Result<Validated>> find_unexpired(std::string token);
  task<Result<Validated>> find_or_validate(std::string token);
  task<Result<Validated>> validate(std::string token);
  void remember(const std::string& key, const Result<Validated>& result);
  iam::StandInRights rights_of(const std::vector<std::string>& roles) const;

  Options options_;
  const Send send_;
  const iam::Directory& directory_;
  Clock& clock_;
  std::mutex mutex_;  // guards the rest; both maps are by the hash of the token
  std::unordered_map<std::string, Cached> cache_;
  std::unordered_map<std::string, std::shared_ptr<Pending>> pending_;
  TimePoint next_warning_ = TimePoint::min();
};

}  // namespace gabion::gateway::swift
