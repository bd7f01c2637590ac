#include "client/sync/platform/windows/staging.h"

#include <fmt/format.h>
#include <algorithm>
#include "client/sync/names.h"
#include "client/sync/platform/windows/trash.h"
#include "common/crypto/crc.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

bool is_resumable(std::uint64_t size) { return size > 1 * MiB; }

// The Mark of the Web, as a browser sets it: another user may have written the file. FAT has no place for it.
Result<> mark_as_downloaded(const OpenEntry& file) {
  DWORD features = 0;
  GetVolumeInformationByHandleW(file.handle.get(), nullptr, 0, nullptr, nullptr, &features, nullptr, 0);
  if ((features & FILE_NAMED_STREAMS) == 0) return {};
  std::wstring stream = L":Zone.Identifier";
  const auto bytes = static_cast<USHORT>(stream.size() * sizeof(wchar_t));
  UNICODE_STRING name{bytes, bytes, stream.data()};
  OBJECT_ATTRIBUTES object{};
  InitializeObjectAttributes(&object, &name, OBJ_CASE_INSENSITIVE, file.handle.get(), nullptr);
  IO_STATUS_BLOCK io{};
  HANDLE handle = nullptr;
  const NTSTATUS status = NtCreateFile(&handle, GENERIC_WRITE | SYNCHRONIZE, &object, &io, nullptr, FILE_ATTRIBUTE_NORMAL,
                                       kShareAll, FILE_OVERWRITE_IF, FILE_SYNCHRONOUS_IO_NONALERT, nullptr, 0);
  if (status < 0) return windows_error(RtlNtStatusToDosError(status), "mark the download");
  return write_exactly(FileHandle(handle), 0, as_bytes(std::string_view("[ZoneTransfer]\r\nZoneId=3\r\n")));
}

class DownloadWriter final : public StagedWriter {
 public:
  DownloadWriter(SharedTree tree, OpenEntry file, std::string name, std::uint64_t final_size)
      : tree_(std::move(tree)),
        file_(std::move(file)),
        name_(std::move(name)),
        note_(checkpoint_name(download_path(name_))),
        is_resumable_(is_resumable(final_size)) {}
  // NOLINTNEXTLINE(bugprone-exception-escape): only if memory runs out
  ~DownloadWriter() override {
    if (file_.handle && is_resumable_ && size_ > 0) std::ignore = checkpoint();
  }

  Result<> resume() {
    const Result<std::string> note = is_resumable_ ? tree_->read_text(note_, KiB) : std::string();
    const std::uint64_t durable = note ? parse_u64(*note).value_or(0) : 0;
    if (!note || durable > file_.stamp.size) return clear();
    size_ = durable;
    return size_ == file_.stamp.size ? Result<>() : cut_to_size();
  }

  std::uint64_t size() const override { return size_; }

  Result<> read(std::uint64_t offset, MutableBytes out) override { return read_exactly(file_.handle, offset, out); }

  Result<> append(ByteView bytes) override {
    TRY_OK(write_exactly(file_.handle, size_, bytes));
    size_ += bytes.size();
    return {};
  }

  Result<> clear() override {
    size_ = 0;
    TRY_OK(cut_to_size());
    return checkpoint();
  }

  Result<> checkpoint() override {
    if (Result<> flushed = flush_file(file_.handle); !flushed) {
      file_.handle = FileHandle();  // the cache may show bytes that the drive does not have
      return flushed;
    }
    if (is_resumable_) TRY_OK(tree_->write_text(note_, std::to_string(size_)));
    return {};
  }

  Result<Staged> finish() override {
    std::ignore = mark_as_downloaded(file_);  // some file servers claim to have streams, and refuse them
    TRY_OK(checkpoint());
    file_.handle = FileHandle();
    return Staged{name_, file_.stamp.identity};
  }

 private:
  Result<> cut_to_size() const {
    FILE_END_OF_FILE_INFO end{};
    end.EndOfFile.QuadPart = static_cast<LONGLONG>(size_);
    if (SetFileInformationByHandle(file_.handle.get(), FileEndOfFileInfo, &end, sizeof end)) return {};
    return windows_error(GetLastError(), "save the download");
  }

  const SharedTree tree_;
  OpenEntry file_;
  const std::string name_;
  const std::string note_;
  const bool is_resumable_;
  std::uint64_t size_ = 0;
};

}  // namespace

// Thousands wait at once, and a file system without an index reads a whole folder to learn that a name is free.
std::string download_path(std::string_view name) {
  constexpr std::uint32_t kFolders = 64;
  return fmt::format("{}/{}/{}", kStagingPath, crc32c(0, as_bytes(name)) % kFolders, name);
}

Result<std::unique_ptr<StagedWriter>> stage_download(const SharedTree& tree, DownloadRoom& room, const std::string& name,
                                                     std::uint64_t size) {
  if (!is_staging_name(name)) return Error(Errc::invalid, "The download has an invalid name.");
  const std::string path = download_path(name);
  const Opening sole_writer{GENERIC_READ | GENERIC_WRITE, FILE_SHARE_READ, FILE_OPEN_IF};
  Result<OpenEntry> file = tree->open_file(path, sole_writer);
  if (!file) {
    TRY_OK(tree->make_folders(parent_path(path)));
    TRY(file, tree->open_file(path, sole_writer));
  }
  auto writer = std::make_unique<DownloadWriter>(tree, *std::move(file), name, size);
  TRY_OK(writer->resume());
  const bool is_empty = writer->size() == 0;
  auto admitted = room.admit(std::move(writer), size, [&](std::uint64_t lacking) { trim_trash(*tree, lacking); });
  if (!admitted && is_empty && tree->erase(path)) forget_download(*tree, name, size);
  return admitted;
}

void forget_download(const FolderTree& tree, std::string_view name, std::uint64_t size) {
  if (is_resumable(size)) tree.erase(checkpoint_name(download_path(name)));
}

void purge_downloads(const FolderTree& tree, WallMicros now) {
  for (const Entry& folder : tree.entries_of(kStagingPath)) {
    const std::string path = join_path(kStagingPath, folder.name);
    for (const Entry& entry : tree.entries_of(path)) {
      if (entry.stamp.ctime_ns < static_cast<std::int64_t>(now) * 1000 - kDownloadKeptNs) tree.erase(join_path(path, entry.name));
    }
  }
}

}  // namespace gabion::sync
