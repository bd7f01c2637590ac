// Secrets that work once and for a limited time: password links and approvals of devices. Only their digests are stored.
// Thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>

#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

OneTime make_one_time(std::string digest, std::string creator, std::chrono::microseconds lifetime, const Clock& clock);

// Also true for one that was stamped by a clock that has since been set back, since it would last too long.
bool has_expired(const OneTime& secret, const Clock& clock);

bool is_redeemable(const OneTime& secret, std::string_view digest, const TenantView& tenant, const Clock& clock);

// std::erase_if for a repeated field. Returns whether anything was erased.
template <class T, class Predicate>
bool erase_where(google::protobuf::RepeatedPtrField<T>& list, Predicate predicate) {
  const int before = list.size();
  list.erase(std::remove_if(list.begin(), list.end(), predicate), list.end());
  return list.size() != before;
}

}  // namespace gabion::gateway::iam
