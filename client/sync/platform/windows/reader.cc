#include "client/sync/platform/windows/reader.h"

#include <algorithm>
#include <vector>

namespace gabion::sync {
namespace {

constexpr std::uint64_t kReadBlockBytes = 1 * MiB;

class BlockReader final : public FileReader {
 public:
  BlockReader(FolderAnchor& anchor, Seen file) : anchor_(anchor), file_(std::move(file)) {}

  Result<> read(std::uint64_t offset, MutableBytes out) override {
    if (offset + out.size() > file_.stamp.size) return changed_meanwhile();
    while (!out.empty()) {
      if (offset < start_ || offset >= start_ + block_.size()) TRY_OK(load(offset));
      const std::size_t count = std::min(out.size(), start_ + block_.size() - offset);
      std::memcpy(out.data(), block_.data() + (offset - start_), count);
      out = out.subspan(count);
      offset += count;
    }
    return {};
  }

  Result<> check_unchanged() override {
    if (file_.stamp.size > kReadBlockBytes) TRY_OK(open({}));  // a smaller file was read and checked in one piece
    return {};
  }

  Result<> load(std::uint64_t offset) {
    std::vector<std::byte> block(std::min(kReadBlockBytes, file_.stamp.size - offset));
    TRY(const SharedTree tree, anchor_.open());
    TRY(OpenEntry opened, tree->open_seen(file_, {FILE_READ_DATA}));
    const Stamp before = opened.stamp;
    TRY_OK(read_exactly(opened.handle, offset, block));
    TRY_OK(tree->refresh(opened));
    if (opened.stamp != before) return changed_meanwhile();
    start_ = offset;
    block_ = std::move(block);
    return {};
  }

  // Only by locking writers out for an instant can they be detected. SQLite tries again if it meets that.
  Result<> check_no_open_database() const {
    const std::string& path = file_.path;
    const bool is_log = path.ends_with("-wal") || path.ends_with("-shm") || path.ends_with("-journal");
    if (!is_log && !as_text(block_).starts_with("SQLite format 3")) return {};
    if (open({FILE_READ_DATA, FILE_SHARE_READ | FILE_SHARE_DELETE})) return {};
    return Error(Errc::conflict, "It is part of a database that is open. It is uploaded when the program closes it.");
  }

 private:
  Result<OpenEntry> open(Opening how) const {
    TRY(const SharedTree tree, anchor_.open());
    return tree->open_seen(file_, how);
  }

  FolderAnchor& anchor_;
  const Seen file_;
  std::uint64_t start_ = 0;
  std::vector<std::byte> block_;
};

}  // namespace

Result<std::unique_ptr<FileReader>> open_seen_file(FolderAnchor& anchor, const Seen& file, WallMicros now) {
  // Two writes within one tick of the system's clock leave the same stamp.
  constexpr std::int64_t kClockTickMs = 20;
  if (std::abs(static_cast<std::int64_t>(now / 1000) - file.stamp.ctime_ns / 1'000'000) < kClockTickMs) Sleep(kClockTickMs);
  auto reader = std::make_unique<BlockReader>(anchor, file);
  TRY_OK(reader->load(0));
  TRY_OK(reader->check_no_open_database());
  return std::unique_ptr<FileReader>(std::move(reader));
}

}  // namespace gabion::sync
