// A file can change although it is locked: by a write that was being committed as the lock was granted, by a restore, or by the
// holder of another shared lock. So each lock remembers the content that its holder knows. References must outlive the tasks.
#pragma once

#include "gateway/webdav/resource.h"

namespace gabion::gateway::webdav {

// Before the request replaces or removes a file that it has locked: makes a conflict copy of any other content. The change must
// then be conditional on the file's revision.
task<Outcome<>> keep_unseen_edit(const Service& service, const Request& request, const Resource& file);
// After the request has written the file. If this fails, the next save makes a needless conflict copy.
task<void> note_seen(const Service& service, const Request& request, const Resource& file, std::uint64_t content);

}  // namespace gabion::gateway::webdav
