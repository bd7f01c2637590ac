#include "maintenance/backup/fence.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::backup {

task<Result<void>> pass_fence(Context ctx, metadata::Metadata& metadata, repository::Target& target) {
  constexpr std::size_t kFenceBytesMax = 32;
  CO_TRY(const auto current, co_await metadata.cluster_state(lagging(ctx)));
  // Only a cluster that other nodes can join has been recovered.
  if (current.state.authority_certificate().empty()) co_return Result<void>();
  const std::string name = "recovered-" + hex_encode(as_bytes(current.state.cluster_id()));
  const auto stored = co_await target.get(name, 0, kFenceBytesMax);
  if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
  const WallMicros fence = stored ? parse_u64(as_text(stored->view())).value_or(0) : 0, own = current.state.recovered_us();
  if (fence > own) {
    co_return Error(Errc::denied, fmt::format("this cluster's metadata was recovered without this node on {}; stop this node",
                                              iso_date(fence)));
  }
  if (fence < own) co_return co_await target.put(name, Bytes::copy_of(std::to_string(own)));
  co_return Result<void>();
}

}  // namespace gabion::backup
