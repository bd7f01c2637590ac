#include "server/keys/kept_text.h"

#include <fmt/format.h>

#include <charconv>
#include <cstring>

#include "common/bytes.h"
#include "common/crypto/crc.h"
#include "server/keys/small_file.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kFileMax = 4 * KiB;
constexpr std::string_view kGeneration = "\ngeneration=";

struct KeptCopy {
  std::string text;
  std::uint64_t generation = 0;  // how often another text has taken the place of the first
  friend bool operator==(const KeptCopy&, const KeptCopy&) = default;
};

std::string with_checksum(const KeptCopy& copy) {
  const std::string lines = copy.generation == 0 ? copy.text : fmt::format("{}{}{}", copy.text, kGeneration, copy.generation);
  return fmt::format("{}\ncrc32c={:08x}\n", lines, crc32c(0, as_bytes(lines)));
}

std::optional<KeptCopy> read_copy(Disk& drive, const char* file, const NodeKey& key) {
  const auto content = read_small_file(drive, file, key, kFileMax);
  if (!content) return std::nullopt;
  KeptCopy copy{content->substr(0, content->find('\n'))};
  if (const auto at = content->find(kGeneration); at != std::string::npos) {
    std::from_chars(content->data() + at + kGeneration.size(), content->data() + content->size(), copy.generation);
  }
  if (*content != with_checksum(copy)) return std::nullopt;
  return copy;
}

// A drive that was away while the text was replaced comes back with the one of before.
std::optional<KeptCopy> newest_copy(const std::vector<Disk*>& drives, const char* file, const NodeKey& key) {
  std::optional<KeptCopy> newest;
  for (Disk* drive : drives) {
    auto copy = read_copy(*drive, file, key);
    if (copy && (!newest || copy->generation > newest->generation)) newest = std::move(copy);
  }
  return newest;
}

}  // namespace

std::optional<std::string> read_kept(const std::vector<Disk*>& drives, const char* file, const NodeKey& key) {
  const auto newest = newest_copy(drives, file, key);
  return newest ? std::optional(newest->text) : std::nullopt;
}

Result<void> check_readable(const std::vector<Disk*>& drives, const char* file) {
  for (Disk* drive : drives) {
    const auto opened = drive->open(file, OpenMode::read);
    if (!opened && opened.error().code != Errc::not_found) return opened.error();
  }
  return {};
}

std::vector<Disk*> agreeing(std::vector<Disk*> drives, const char* file, const NodeKey& key) {
  const auto newest = read_kept(drives, file, key);
  std::erase_if(drives, [&](Disk* drive) {
    const auto copy = read_copy(*drive, file, key);
    return copy && copy->text != newest;
  });
  return drives;
}

Result<void> copy_kept(const std::vector<Disk*>& drives, const char* file, const NodeKey& key, Disk& to) {
  const auto newest = newest_copy(drives, file, key);
  return newest ? write_small_file(to, file, key, with_checksum(*newest)) : Result<void>();
}

Result<void> keep_text(const std::vector<Disk*>& drives, const char* file, const NodeKey& key, const std::string& text) {
  KeptCopy wanted = newest_copy(drives, file, key).value_or(KeptCopy{text});
  if (wanted.text != text) wanted = {text, wanted.generation + 1};
  for (Disk* drive : drives) {
    if (read_copy(*drive, file, key) == wanted) continue;
    TRY_OK(write_small_file(*drive, file, key, with_checksum(wanted)));
  }
  return {};
}

Result<void> forget_text(const std::vector<Disk*>& drives, const char* file) {
  for (Disk* drive : drives) {
    const auto removed = drive->remove(file);
    if (!removed && removed.error().code != Errc::not_found) return removed.error();
  }
  return {};
}

}  // namespace gabion::serve
