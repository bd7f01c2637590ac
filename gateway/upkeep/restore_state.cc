#include "gateway/upkeep/restore_state.h"

#include <algorithm>

namespace gabion::gateway::upkeep {

task<Result<objects::DiskRestore>> read_restore_state(Context ctx, metadata::Metadata& metadata, const metadata::Bucket& bucket) {
  objects::DiskRestore state;
  if (std::ranges::count(bucket.documents(), metadata::DOCUMENT_RESTORE, &metadata::Document::kind) == 0) co_return state;
  CO_TRY(const auto document, co_await metadata.document(ctx, bucket.id(), metadata::DOCUMENT_RESTORE));
  if (!state.ParseFromString(document.content()))
    co_return Error(Errc::corrupt, "cannot decode the restores of " + bucket.name());
  co_return state;
}

}  // namespace gabion::gateway::upkeep
