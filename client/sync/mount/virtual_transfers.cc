// The engine's reads of the volume's files, and its downloads into it.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "client/sync/mount/virtual_files.h"

namespace gabion::sync::mount {
namespace {

constexpr std::uint32_t kDownloadMode = S_IFREG | 0644;

}  // namespace

// Owns one acquisition of its file.
class VirtualFiles::Reader final : public FileReader {
 public:
  Reader(VirtualFiles& files, const Row& row)
      : files_(files), inode_(row.inode), ctime_ns_(row.ctime_ns), is_unsent_(!row.has_source()) {}
  ~Reader() override {
    const Volume::Lock lock = files_.volume_.lock();
    files_.volume_.release(inode_, Volume::Use::read);
  }

  Result<> read(std::uint64_t offset, MutableBytes out) override {
    Volume::Lock lock = files_.volume_.lock();
    const Waiter waiter;
    const Result<std::size_t> count = files_.volume_.read(lock, inode_, offset, out, &waiter);
    if (!count && count.error().code == Errc::not_found) files_.lost_.insert(inode_);
    if (!count) return count.error();
    if (*count != out.size()) return changed_meanwhile();
    lock.unlock();
    if (is_unsent_) sums_.add(offset, out);
    return {};
  }

  Result<> check_unchanged() override {
    const Volume::Lock lock = files_.volume_.lock();
    const std::optional<Row> row = files_.catalog_.get(inode_);
    if (!row || row->ctime_ns != ctime_ns_) return changed_meanwhile();
    if (is_unsent_ && !std::exchange(is_checked_, true))
      files_.volume_.keep_sums(*row, sums_);  // those of the bytes that were hashed
    return {};
  }

 private:
  VirtualFiles& files_;
  const Inode inode_;
  const std::int64_t ctime_ns_;
  const bool is_unsent_;
  bool is_checked_ = false;
  BlockSums sums_;
};

class VirtualFiles::Writer final : public StagedWriter {
 public:
  Writer(VirtualFiles& files, std::string name, FileHandle file, std::uint64_t size)
      : files_(files), name_(std::move(name)), file_(std::move(file)), size_(size) {}

  std::uint64_t size() const override { return size_; }
  Result<> read(std::uint64_t offset, MutableBytes out) override { return read_exactly(file_.get(), offset, out); }
  // Downloads are deleted at the start.
  Result<> checkpoint() override { return {}; }

  Result<> append(ByteView bytes) override {
    TRY_OK(write_exactly(file_.get(), size_, bytes));
    sums_.add(size_, bytes);
    size_ += bytes.size();
    return {};
  }

  Result<> clear() override {
    if (::ftruncate(file_.get(), 0) != 0) return file_error(errno, "write the download");
    size_ = 0;
    return {};
  }

  Result<Staged> finish() override {
    if (::fsync(file_.get()) != 0) {
      Error error = file_error(errno, "write the download");
      TRY_OK(clear());
      return error;
    }
    const Volume::Lock lock = files_.volume_.lock();
    Row& row = files_.staged_[name_] = files_.volume_.new_row(kDownloadMode);
    row.size = size_;
    files_.volume_.keep_sums(row, sums_);
    return Staged{name_, files_.volume_.stamp_of(row).identity};
  }

 private:
  VirtualFiles& files_;
  const std::string name_;
  const FileHandle file_;
  std::uint64_t size_;
  BlockSums sums_;
};

Result<std::unique_ptr<FileReader>> VirtualFiles::open(const Seen& file) {
  std::unique_ptr<FileReader> reader;  // is destroyed after the lock is released
  Volume::Lock lock = volume_.lock();
  TRY(const Row row, find(file));
  const auto exists = [&](const std::string& path) { return catalog_.resolve(path).has_value(); };
  if (volume_.awaits_room(row.inode)) return being_written();
  if (volume_.has_writer(row.inode)) TRY_OK(open_files_.admit_written(file, exists));
  TRY_OK(volume_.acquire(row, Volume::Use::read));
  reader = std::make_unique<Reader>(*this, row);
  // What a power cut left of an uploaded file would count as an edit.
  if (!row.has_source()) TRY_OK(volume_.sync(lock, row.inode));
  return reader;
}

Result<std::string> VirtualFiles::read_rules(std::string_view path) {
  const auto unreadable = [&](std::string_view cause) {
    return Error(Errc::invalid, fmt::format("Cannot read {}. {}", path, cause));
  };
  Volume::Lock lock = volume_.lock();
  const std::optional<Row> row = catalog_.resolve(path);
  TRY_OK(catalog_.state());
  if (!row) return std::string();
  if (row->is_folder() || row->size > kIgnoreFileBytesMax) return unreadable("It must be a file of at most 256 KiB.");
  if (!row->is_local) {
    TRY_OK(volume_.acquire(*row, Volume::Use::read));
    const Waiter waiter;
    const Result<> fetched = volume_.make_local(lock, row->inode, &waiter);
    volume_.release(row->inode, Volume::Use::read);
    if (!fetched) return unreadable(fetched.error().message);
  }
  return read_small_file(AT_FDCWD, volume_.local_path(row->inode).c_str(), kIgnoreFileBytesMax, path);
}

Result<IgnoreFiles> VirtualFiles::read_ignore_files(const std::vector<std::string>& conflict_copies) {
  IgnoreFiles files;
  TRY(files.shared, read_rules(kSharedIgnoreFile));
  TRY(files.local, read_rules(kLocalIgnoreFile));
  for (const std::string& name : conflict_copies) {
    TRY(files.conflicting.emplace_back(), read_rules(name));
  }
  return files;
}

Result<std::unique_ptr<StagedWriter>> VirtualFiles::stage(const std::string& name, std::uint64_t size) {
  FileHandle file(::open(download_path(name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return file_error(errno, "write the download");
  const auto present = static_cast<std::uint64_t>(status.st_size);
  const Volume::Lock lock = volume_.lock();
  TRY_OK(volume_.make_room_for_download(size - std::min(size, present)));
  return std::unique_ptr<StagedWriter>(std::make_unique<Writer>(*this, name, std::move(file), present));
}

Staged VirtualFiles::stage_placeholder(Source source, std::uint64_t size) {
  Row row = volume_.new_row(kDownloadMode);
  row.size = size;
  row.backing = Backing::server;
  row.set_source(std::move(source));
  Staged staged{std::to_string(row.inode), volume_.stamp_of(row).identity};
  staged_[staged.name] = std::move(row);
  return staged;
}

Result<Row> VirtualFiles::take_staged(const Staged& staged) {
  const auto found = staged_.find(staged.name);
  if (found == staged_.end()) return Error(Errc::not_found, "The download is gone.");
  if (!found->second.has_source()) TRY_OK(volume_.adopt(found->second, download_path(staged.name)));
  return std::move(staged_.extract(found).mapped());
}

void VirtualFiles::discard(const Staged& staged) {
  const Volume::Lock lock = volume_.lock();
  staged_.erase(staged.name);
  ::unlink(download_path(staged.name).c_str());
}

}  // namespace gabion::sync::mount
