#include "server/admin/health/class_users.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/storage_classes.h"
#include "gateway/upkeep/lifecycle.pb.h"
#include "metadata/cluster/classes.h"
#include "metadata/tiers.h"

namespace gabion::serve {
namespace {

using ClassUsers = std::map<std::string, std::set<std::string>>;

task<Result<void>> add_lifecycle_users(metadata::Metadata& metadata, Context ctx, const metadata::Bucket& bucket,
                                       ClassUsers& users) {
  const auto document = co_await metadata.document(ctx, bucket.id(), metadata::DOCUMENT_LIFECYCLE);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  gateway::upkeep::Rules rules;
  if (!document || !rules.ParseFromString(document->content())) co_return Result<void>();
  for (const gateway::upkeep::Rule& rule : rules.rules()) {
    if (!rule.enabled()) continue;
    for (const auto* transitions : {&rule.transitions(), &rule.noncurrent_transitions()}) {
      for (const gateway::upkeep::Transition& transition : *transitions) {
        users[transition.storage_class()].insert("a lifecycle rule of the bucket " + bucket.name());
      }
    }
  }
  co_return Result<void>();
}

}  // namespace

task<Result<std::vector<Problem>>> missing_classes(metadata::Metadata& metadata, const gateway::iam::Directory& tenants,
                                                   Context ctx, const metadata::ClusterState& state) {
  ClassUsers users;
  for (const auto& tenant : tenants.tenants()) {
    users[tenant->data().tenant.storage_class()].insert("the default class of the tenant " + tenant->name());
  }
  CO_TRY(const auto buckets, co_await metadata.buckets(ctx));
  for (const metadata::Bucket& bucket : buckets) {
    if (std::ranges::count(bucket.documents(), metadata::DOCUMENT_LIFECYCLE, &metadata::Document::kind) == 0) continue;
    CO_CHECK(co_await add_lifecycle_users(metadata, ctx, bucket, users));
  }
  const auto local = metadata::cluster::classes_of(state);
  std::vector<Problem> out;
  for (const auto& [name, named_by] : users) {
    const bool is_remote = metadata::tier_of_class(state.tiers(), name) != nullptr;
    if (class_text(name) == kStandardClass || local.contains(name) || is_remote) continue;
    const std::string more = named_by.size() == 1 ? "" : fmt::format("; so do {} more buckets or tenants", named_by.size() - 1);
    out.push_back({Health::warn, "CLASS_MISSING",
                   fmt::format("{} has no effect: it names {}, which is not defined{}", *named_by.begin(), name, more),
                   fmt::format("change that, or define the class: gabion admin class set {} K+M", name)});
  }
  co_return out;
}

}  // namespace gabion::serve
