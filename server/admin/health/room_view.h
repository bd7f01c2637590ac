// The room for objects of one code, as operators see it: see ring/room.h. Pure.
#pragma once

#include "server/admin/cluster_view.h"

namespace gabion::serve {

// Indexed like Ring::drives(). A drive that is down is expected back, as full as the others are.
std::vector<std::uint64_t> space_by_drive(const ClusterView& view, std::uint64_t DriveView::* space);
// By the ring of ClusterView::stored. `space` is DriveView::available for what still fits, or DriveView::capacity. The default
// `rule` is the cluster's.
std::uint64_t room_for(const ClusterView& view, erasure::Profile code, std::uint64_t DriveView::* space,
                       std::optional<ring::Height> rule = {});
// What keeps more than a tenth of the free space from being used, and what would help. Empty: nothing does.
std::string room_limit(const ClusterView& view, erasure::Profile code);

}  // namespace gabion::serve
