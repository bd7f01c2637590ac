#include "server/admin/cluster/class_views.h"

#include <algorithm>

#include "common/storage_classes.h"
#include "metadata/cluster/classes.h"
#include "metadata/tiers.h"
#include "server/admin/health/room_view.h"

namespace gabion::serve {

std::vector<ClassView> class_views(const metadata::ClusterState& state, const gateway::usage::StockPage& stock,
                                   const ClusterView& cluster) {
  std::vector<ClassView> out;
  const metadata::cluster::Levels& levels = cluster.stored.levels;
  const std::vector<std::size_t> domains = metadata::cluster::drives_by_domain(state, levels.rule);
  const auto add = [&](std::string_view name, erasure::Profile profile) -> ClassView& {
    ClassView& view = out.emplace_back();
    view.name = name;
    view.data_shards = profile.data;
    view.parity_shards = profile.parity;
    view.available = room_for(cluster, profile, &DriveView::available);
    view.room_limit = room_limit(cluster, profile);
    const bool is_below = profile.total() != 0 && domains.size() > 1 && !metadata::cluster::can_survive(domains, profile);
    if (is_below) view.below_rule = levels.noun(levels.rule);
    return view;
  };
  const erasure::Profile standard{state.data_shards(), state.parity_shards()};
  add(kStandardClass, standard);
  for (const auto& [name, profile] : metadata::cluster::classes_of(state)) add(name, profile);
  for (const metadata::Tier& tier : state.tiers()) {
    if (!tier.removed()) add(tier.storage_class(), {0, 0}).remote = metadata::location_of(tier);
  }
  for (const auto& bucket : stock.buckets()) {
    for (const auto& stored : bucket.classes()) {
      if (stored.objects() == 0 && stored.bytes() == 0) continue;
      const std::string_view name = class_text(stored.name());
      const auto known = std::find_if(out.begin(), out.end(), [&](const ClassView& view) { return view.name == name; });
      // One that was removed while something came into it is as STANDARD.
      ClassView& view = known != out.end() ? *known : add(name, standard);
      view.objects += stored.objects();
      view.bytes += stored.bytes();
      view.upload_bytes += stored.upload_bytes();
    }
  }
  std::sort(out.begin(), out.end(),
            [](const ClassView& one, const ClassView& other) { return class_rank(one.name) < class_rank(other.name); });
  return out;
}

}  // namespace gabion::serve
