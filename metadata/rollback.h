// What a cluster does when a witness shows that it was rolled back as a whole: see docs/design/rollbacks.md. Thread-safe.
#pragma once

#include <string>

#include "common/clock.h"
#include "metadata/metadata.h"
#include "metadata/rollback.pb.h"

namespace gabion::metadata {

inline constexpr const char* kRollbackRecord = "rollback";

// `witness` has seen changes up to `until`, and the cluster lacks those after `from`. Records that, and makes every group skip
// the numbers that the lost changes may have used. Evidence from before a rollback that was noticed only refines its period.
// The caller must have authenticated the evidence.
task<Result<void>> note_rollback(Metadata& metadata, Context ctx, Clock& clock, std::string witness, WallMicros from,
                                 WallMicros until);
// Empty if none was noticed.
task<Result<Rollback>> last_rollback(Metadata& metadata, Context ctx);
// False: there is none, or it was acknowledged before.
task<Result<bool>> acknowledge_rollback(Metadata& metadata, Context ctx);

}  // namespace gabion::metadata
