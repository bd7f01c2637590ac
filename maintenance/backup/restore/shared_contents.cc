#include "maintenance/backup/restore/shared_contents.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"

namespace gabion::backup::restore {
namespace {

std::string name_of_content(const repository::Row& row) {
  constexpr std::size_t kNameBytes = 15;  // fits into a string without an allocation; the loader compares the ETags too
  Digest digest(DigestKind::sha256);
  digest.update(as_bytes(row.version().storage_class()));  // the loader shares bytes only within a class
  for (const repository::Extent& extent : row.extents()) {
    digest.update(as_bytes(fmt::format("{} {} {} {};", extent.manifest(), extent.offset(), extent.length(), extent.witness())));
  }
  return digest.finish().substr(0, kNameBytes);
}

}  // namespace

std::optional<SharedContents::Holder> SharedContents::find_or_add(const std::string& key, const repository::Row& row,
                                                                  std::uint64_t ticket) {
  const std::uint64_t size = row.version().size();
  if (size <= gateway::data::kInlineMax || row.extents().empty()) return std::nullopt;
  std::string name = name_of_content(row);
  const auto [at, is_new] = holders_.try_emplace(name, Holder{{key, row.version().version_id()}, ticket});
  if (!is_new) return at->second;
  by_size_.emplace(size, std::move(name));
  if (by_size_.size() > capacity_) holders_.erase(by_size_.extract(by_size_.begin()).value().second);
  return std::nullopt;
}

}  // namespace gabion::backup::restore
