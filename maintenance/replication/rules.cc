#include "maintenance/replication/rules.h"

#include <algorithm>
#include <functional>

#include "common/crypto/digest.h"
#include "gateway/objects/encryption.pb.h"
#include "maintenance/remotes/place.h"

namespace gabion::replication {
namespace {

bool has_rule_tags(const Rule& rule, const metadata::Version& version) {
  return std::ranges::all_of(rule.tags(), [&](const Rule::Tag& wanted) {
    const auto is_wanted = [&](const metadata::Pair& tag) { return tag.name() == wanted.key() && tag.value() == wanted.value(); };
    return std::ranges::any_of(version.tags(), is_wanted);
  });
}

std::string fingerprint_of(const std::vector<Rule>& rules) {
  gateway::upkeep::ReplicationRules selection;
  for (const Rule& rule : rules) {
    Rule& kept = *selection.add_rules();
    kept.set_prefix(rule.prefix());
    *kept.mutable_tags() = rule.tags();
    kept.set_delete_markers(rule.delete_markers());
    kept.set_since_us(rule.since_us());
  }
  return sha256(as_bytes(selection.SerializeAsString()));
}

}  // namespace

const Rule* Route::select(std::string_view key, const metadata::Version& version) const {
  if (key.starts_with(remotes::kReplicaTokenPrefix)) return nullptr;  // it would overwrite a token at the target
  for (const Rule& rule : rules) {
    if (!key.starts_with(rule.prefix()) || !has_rule_tags(rule, version) || version.modified_us() < rule.since_us()) continue;
    return !version.delete_marker() || rule.delete_markers() ? &rule : nullptr;
  }
  return nullptr;
}

std::vector<Route> routes_of(const gateway::upkeep::ReplicationRules& rules) {
  std::vector<Route> out;
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled()) continue;
    const auto is_its = [&](const Route& route) { return route.remote == rule.remote() && route.target == rule.bucket(); };
    auto route = std::ranges::find_if(out, is_its);
    if (route == out.end()) {
      route = out.emplace(out.end());
      route->remote = rule.remote();
      route->target = rule.bucket();
    }
    route->rules.push_back(rule);
  }
  for (Route& route : out) {
    std::ranges::stable_sort(route.rules, std::greater(), &Rule::priority);
    route.fingerprint = fingerprint_of(route.rules);
  }
  return out;
}

bool needs_customer_key(const metadata::Version& version) {
  gateway::objects::ObjectEncryption encryption;
  return !encryption.ParseFromString(version.encryption()) || !encryption.nonce().empty();
}

std::uint64_t lag_seconds(const Progress& progress, WallMicros now) {
  const WallMicros oldest = progress.oldest_pending_us();
  return oldest == 0 || oldest > now ? 0 : (now - oldest) / 1'000'000;
}

std::uint64_t failed_count(const Progress& progress) {
  return static_cast<std::uint64_t>(progress.failed_size()) + progress.unlisted();
}

Status status_of(const Route& route, const Progress& progress, std::string_view key, const metadata::Version& version,
                 bool passed) {
  const std::uint64_t sequence = version.sequence();
  const auto is_its = [&](const FailedVersion& failed) { return failed.sequence() == sequence && failed.key() == key; };
  if (needs_customer_key(version)) return Status::failed;
  if (progress.ended() || progress.rules() != route.fingerprint) return Status::pending;
  if (std::ranges::any_of(progress.failed(), is_its)) return Status::failed;
  const bool may_have_failed = sequence >= progress.unlisted_from() && sequence <= progress.unlisted_to();
  return passed && progress.scan_us() == 0 && !may_have_failed ? Status::completed : Status::pending;
}

}  // namespace gabion::replication
