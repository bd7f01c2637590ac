#include "maintenance/backup/claim.h"

namespace gabion::backup {

task<Result<Claim>> read_claim(repository::Target& target, std::string backup_id) {
  constexpr std::size_t kClaimBytesMax = 256;
  const auto stored = co_await target.get("writer-" + backup_id, 0, kClaimBytesMax);
  if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
  Claim claim;
  if (stored && !claim.ParseFromString(std::string(as_text(stored->view())))) claim.Clear();
  co_return claim;
}

task<Result<void>> write_claim(repository::Target& target, std::string backup_id, Claim claim) {
  co_return co_await target.put("writer-" + backup_id, Bytes::copy_of(claim.SerializeAsString()));
}

}  // namespace gabion::backup
