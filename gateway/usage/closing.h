// When a month's usage is complete. Each node keeps a page settled/NODE, which names the month before which it has written
// down all that it counted. Thread-safe. References must outlive the tasks.
#pragma once

#include <string>

#include "common/ids.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::usage {

// `month` is a beginning.
task<Result<void>> note_settled(Books& books, Context ctx, NodeId node, WallMicros month);

// From the start of a recovery until its usage history is loaded, no month that had begun by `now` is final.
task<Result<void>> note_history_missing(Books& books, Context ctx, WallMicros now);
task<Result<void>> note_history_loaded(Books& books, Context ctx);

// Why usage before `end`, the beginning of a month, may still change: a sentence for people. Empty: it is final.
task<Result<std::string>> why_not_final(metadata::Metadata& metadata, Books& books, const Clock& clock, Context ctx,
                                        WallMicros end);

}  // namespace gabion::gateway::usage
