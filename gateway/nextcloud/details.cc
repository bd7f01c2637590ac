#include "gateway/nextcloud/details.h"

#include <algorithm>

#include "gateway/favorites/own_favorites.h"
#include "gateway/files/steps.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"
#include "gateway/links/store.h"
#include "gateway/previews/previews.h"

namespace gabion::gateway::nextcloud {

bool Details::is_named(std::string_view local) const {
  return std::ranges::count(query_.names, local, [](const webdav::XmlName& name) -> std::string_view { return name.local; }) != 0;
}

task<Outcome<>> Details::load(const objects::Call& call) {
  if (is_named("favorite")) {
    const favorites::OwnFavorites own(service_.layer, service_.favorites, call);
    const auto record = co_await own.read();
    if (!record && record.error().code != &s3::kAccessDenied) co_return record.error();
    if (record) favorites_.insert(record->nodes().begin(), record->nodes().end());
  }
  const links::Service& sharing = service_.links.service();
  if (!sharing.settings.enabled || call.bucket.share) co_return Outcome<>();
  if (is_named("permissions")) {
    const auto rules = service_.links.rules(call);
    may_link_ = rules && rules->may_create;
  }
  if (!is_named("share-types")) co_return Outcome<>();
  // A sync must not fail for the sake of a badge.
  const auto all = co_await sharing.store.summaries(call.context, call.bucket.record.id());
  if (!all) co_return Outcome<>();
  const WallMicros now = service_.layer.clock().wall();
  for (const links::LinkSummary& link : **all) {
    if (link.ends > now && link.creator == call.identity->id) linked_.insert(link.node);
  }
  co_return Outcome<>();
}

task<Outcome<>> Details::load_mount(const objects::Call& outer, const objects::SyncDisk& disk) {
  // Of all mounts, only a shared file can be a favorite.
  if (!is_named("favorite") || disk.top.entry.state().is_folder()) co_return Outcome<>();
  const objects::BucketRef share("", disk.name);
  const objects::Step step("GetFavorites", "GET", {});
  const auto work = [this](const objects::Call& call) { return load(call); };
  co_return co_await files::run_step(service_.layer, outer, share, step, work);
}

Properties Details::describe(const objects::SyncDisk& disk, const objects::SyncEntry& item, std::string_view name) const {
  Properties out = properties_of(disk, item, name);
  const metadata::NodeState& state = item.entry.state();
  if (may_link_ && item.may_read && !state.node().empty()) {
    std::ranges::find(out, std::string_view("oc:permissions"), &Properties::value_type::first)->second += 'R';
  }
  if (is_named("favorite")) out.emplace_back("oc:favorite", favorites_.contains(state.node()) ? "1" : "0");
  if (is_named("share-types")) {
    out.emplace_back("oc:share-types", linked_.contains(state.node()) ? "<oc:share-type>3</oc:share-type>" : "");
  }
  if (is_named("has-preview")) {
    const previews::Previews& maker = service_.links.service().previews;
    const bool has_preview = !state.is_folder() && item.may_read && maker.takes(state.name(), item.entry.version().size());
    out.emplace_back("nc:has-preview", has_preview ? "true" : "false");
  }
  return out;
}

}  // namespace gabion::gateway::nextcloud
