// The messages that brokers get for journal entries: one for each, in MinIO's format. The arguments outlive the task.
#pragma once

#include <span>

#include "gateway/brokers/message.h"
#include "gateway/upkeep/events.h"

namespace gabion::gateway::upkeep {

// The journal has no content type or user metadata, so they are read from the version that an entry made, if it still exists.
task<Result<std::vector<brokers::Message>>> broker_messages(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket,
                                                            const EventSource& source, std::span<const Notification> wanted,
                                                            std::span<const metadata::JournalEntry> entries);

}  // namespace gabion::gateway::upkeep
