#include "client/sync/remote/state_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kStateFileBytesMax = 128 * MiB;

std::uint64_t space_for(std::uint64_t bytes) {
  constexpr std::uint64_t kBlockBytes = 4 * KiB;
  return (bytes / kBlockBytes + 1) * kBlockBytes;
}

// Empty on any failure.
std::string read_state_file(const fs::path& path) {
  std::error_code error;
  const std::uint64_t size = fs::file_size(path, error);
  if (error || size > kStateFileBytesMax) return {};
  std::string text(size, '\0');
  if (!std::ifstream(path, std::ios::binary).read(text.data(), static_cast<std::streamsize>(size))) text.clear();
  return text;
}

void write_state_file(const fs::path& folder, std::string_view key, std::string_view text) {
  std::error_code ignored;
  fs::create_directories(folder, ignored);
  const fs::path partial = folder / "partial";
  std::ofstream out(partial, std::ios::binary);
  out << text;
  out.close();
  if (out) fs::rename(partial, folder / hex_encode(as_bytes(key)), ignored);
}

template <class Visit>
void for_each_state_file(const fs::path& folder, const Visit& visit) {
  std::error_code error;
  for (fs::directory_iterator each(folder, error); !error && each != fs::directory_iterator(); each.increment(error))
    visit(*each);
}

}  // namespace

// Four words in hexadecimal.
std::string PendingUpload::encode() const {
  const auto word = [](const std::string& text) { return hex_encode(as_bytes(text)); };
  return fmt::format("{} {} {} {}\n", word(node), word(path), word(id), word(content));
}

std::optional<PendingUpload> PendingUpload::decode(std::string_view text) {
  if (!text.ends_with('\n')) return std::nullopt;
  std::vector<std::string> words;
  for (const std::string_view digits : split(text.substr(0, text.size() - 1), ' ')) {
    auto word = hex_decode(digits);
    if (!word || word->empty()) return std::nullopt;
    words.push_back(*std::move(word));
  }
  if (words.size() != 4) return std::nullopt;
  return PendingUpload{words[0], words[1], words[2], words[3]};
}

StateFolder::StateFolder(const fs::path& path, std::uint64_t outline_bytes_max)
    : outlines_(path / "outlines"), uploads_(path / "uploads"), outline_bytes_max_(outline_bytes_max) {}

std::optional<Outline> StateFolder::outline(std::string_view digest) const {
  auto found = Outline::decode(read_state_file(outlines_ / hex_encode(as_bytes(digest))));
  if (found && found->digest() != digest) found.reset();
  return found;
}

void StateFolder::keep(const Outline& outline) {
  if (outline.pieces.empty()) return;
  const std::string text = outline.encode();
  const std::lock_guard lock(mutex_);
  write_state_file(outlines_, outline.digest(), text);
  if (outline_bytes_) *outline_bytes_ += space_for(text.size());
  if (!outline_bytes_ || *outline_bytes_ > outline_bytes_max_) trim_outlines();
}

// The oldest go first, but each may stay for longer in proportion to its size, and so to the bandwidth that it can save.
void StateFolder::trim_outlines() {
  struct Candidate {
    double staleness = 0;
    std::uint64_t space = 0;
    std::string name;
  };
  std::vector<Candidate> candidates;
  std::uint64_t total = 0;
  const auto now = fs::file_time_type::clock::now();
  for_each_state_file(outlines_, [&](const fs::directory_entry& entry) {
    std::error_code error;
    const std::uint64_t size = entry.file_size(error);
    const auto written = error ? now : entry.last_write_time(error);
    if (error) return;
    const std::chrono::duration<double> age = now - written;
    candidates.push_back({age.count() / static_cast<double>(size + 1), space_for(size), entry.path().filename().string()});
    total += space_for(size);
  });
  const std::uint64_t goal = total > outline_bytes_max_ ? outline_bytes_max_ / 4 * 3 : total;
  std::ranges::sort(candidates, std::greater(), &Candidate::staleness);
  for (const Candidate& candidate : candidates) {
    std::error_code ignored;
    if (total > goal && fs::remove(outlines_ / candidate.name, ignored)) total -= candidate.space;
  }
  outline_bytes_ = total;
}

std::optional<PendingUpload> StateFolder::upload(std::string_view node) const {
  return PendingUpload::decode(read_state_file(uploads_ / hex_encode(as_bytes(node))));
}

std::vector<PendingUpload> StateFolder::uploads() const {
  std::vector<PendingUpload> found;
  for_each_state_file(uploads_, [&](const fs::directory_entry& entry) {
    if (auto upload = PendingUpload::decode(read_state_file(entry.path()))) found.push_back(*std::move(upload));
  });
  return found;
}

void StateFolder::keep(const PendingUpload& upload) {
  const std::lock_guard lock(mutex_);
  write_state_file(uploads_, upload.node, upload.encode());
}

void StateFolder::forget(const PendingUpload& upload) {
  const std::lock_guard lock(mutex_);
  std::error_code ignored;
  if (this->upload(upload.node) == upload) fs::remove(uploads_ / hex_encode(as_bytes(upload.node)), ignored);
}

}  // namespace gabion::sync::remote
