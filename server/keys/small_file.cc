#include "server/keys/small_file.h"

#include "server/keys/doubled_file.h"

namespace gabion::serve {
namespace {

bool leads_to_key(std::string_view name) { return name.starts_with("master.key."); }

}  // namespace

Result<std::string> read_small_file(Disk& disk, const std::string& name, const NodeKey& key, std::size_t limit) {
  TRY(auto halves, read_halves(disk, name));
  if (halves.empty()) return read_file(disk, name, limit);
  return leads_to_key(name) ? std::move(halves.front()) : key.decrypt(halves.front(), name);
}

Result<void> write_small_file(Disk& disk, const std::string& name, const NodeKey& key, std::string_view content) {
  if (!key.is_set()) return replace_file(disk, name, content);
  const std::string half = encode_half(leads_to_key(name) ? std::string(content) : key.encrypt(as_bytes(content), name));
  const auto replace = [&] { return replace_file(disk, name, half + half); };
  return needs_rewriting(disk, name, key) ? erase_after(disk, name, replace) : replace();
}

bool needs_rewriting(Disk& disk, const std::string& name, const NodeKey& key) {
  if (!key.is_set()) return false;
  const auto halves = read_halves(disk, name);
  return halves && halves->size() != 2;
}

}  // namespace gabion::serve
