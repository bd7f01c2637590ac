// What an engine is given. Plain data.
#pragma once

#include <string>
#include "client/sync/engine/plan/siblings.h"
#include "client/sync/feed.h"
#include "client/sync/files.h"
#include "client/sync/filter.h"
#include "client/sync/jobs.h"
#include "client/sync/store.h"

namespace gabion::sync {

struct Ports {
  Store& store;
  Files& files;
  Feed& feed;
  Jobs& jobs;
  const Filter& filter;
  const Clock& clock;
  Siblings::Member* siblings = nullptr;
};

struct EngineOptions {
  std::string device;               // for the names of conflict copies
  std::uint64_t deletes_max = 100;  // in ten minutes without approval, or 5% of the items if that is more
  std::size_t page_size = 1000;     // items that one step plans, and entries that it reads again in the hourly sweep
  Flow flow = Flow::both;
  std::string top_id = std::string(kRootId);  // of the disk's folder that is synced; the same for all time
};

}  // namespace gabion::sync
