// The engine's Store of an on-demand folder. It tells the volume which files the server has, as the engine records that, and
// flushes the volume before each commit, so that the engine's state is never ahead of it.
#pragma once

#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {

// See Volume::require_flushes().
void check_catalog_age(Store& store, Volume& volume);
// Both must outlive the result.
std::unique_ptr<Store> make_tracking_store(Store& store, Volume& volume);

}  // namespace gabion::sync::mount
