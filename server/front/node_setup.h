// What a node reports of its own setup to `gabion admin doctor`.
#pragma once

#include <functional>
#include <vector>

#include "common/rocks/growing_cache.h"
#include "gateway/previews/previews.h"
#include "server/admin/health/health_documents.h"
#include "server/config/config.h"
#include "server/keys/secrets.h"

namespace gabion::serve {

// Blocks. The returned function does not, and is thread-safe. `secrets` and `previews` outlive it.
std::function<doc::NodeSetup()> node_setup_reporter(const Config& config, const Secrets& secrets,
                                                    const gateway::previews::Previews& previews,
                                                    std::vector<GrowingCache> caches);

}  // namespace gabion::serve
