#include "maintenance/replication/source.h"

#include <algorithm>

namespace gabion::replication {

task<Result<Bytes>> Content::collect(const s3client::Source& pieces, std::uint64_t length) {
  const Buffer buffer(length);
  for (std::uint64_t filled = 0; filled != length;) {
    CO_TRY(const Bytes piece, co_await pieces());
    if (piece.empty() || piece.size() > length - filled) co_return Error(Errc::corrupt, "the content has another size");
    std::ranges::copy(piece.view(), buffer.data() + filled);
    filled += piece.size();
  }
  co_return Bytes(buffer);
}

}  // namespace gabion::replication
