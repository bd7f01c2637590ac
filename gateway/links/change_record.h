// The record of group 0 that is rewritten when a share link was revoked or changed, so that backups save that at once. They
// cannot follow the links themselves, which change with every download. It has no value.
#pragma once

namespace gabion::gateway::links {

inline constexpr const char* kLinksChangedRecord = "links/changed";

}  // namespace gabion::gateway::links
