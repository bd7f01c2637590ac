#include "client/sync/platform/linux/flusher.h"

#include <fcntl.h>

#include <cerrno>
#include <utility>

namespace gabion::sync {
namespace {

// Each sync waits for the drive. One syncfs() does that once, but also waits for the data of other programs.
constexpr std::size_t kSingleSyncsMax = 16;

Error flush_error(int error_number) {
  Error error = file_error(error_number, "save changes to the drive");
  if (error.code == Errc::conflict) error.code = Errc::unavailable;
  return error;
}

Error gone_before_flush() { return {Errc::unavailable, "The folder went away before its latest changes were saved."}; }

// Returns whether all paths could be opened.
Result<bool> sync_each(const FolderTree& tree, const std::unordered_set<std::string>& paths, int (SystemCalls::*sync)(int)) {
  bool complete = true;
  for (const std::string& path : paths) {
    const Result<FileHandle> file = tree.open(path, O_RDONLY);
    complete = complete && file.has_value();
    // EINVAL: this file system does not sync folders.
    if (file && (tree.calls().*sync)(file->get()) != 0 && errno != EINVAL) return flush_error(errno);
  }
  return complete;
}

}  // namespace

void Flusher::wrote(std::string path) {
  const std::scoped_lock lock(mutex_);
  written_.insert(std::move(path));
}

void Flusher::forget(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  written_.erase(path);
}

bool Flusher::is_unflushed(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  return written_.contains(path);
}

void Flusher::unmounted() {
  const std::scoped_lock lock(mutex_);
  if (!written_.empty() || !changed_.empty()) failure_ = gone_before_flush();
}

Result<> Flusher::flush_tree(const FolderTree& tree, const Paths& written, const Paths& changed) const {
  bool complete = false;
  const bool singly = !tree.traits().complete_syncfs || written.size() + changed.size() <= kSingleSyncsMax;
  if (singly) {
    TRY(const bool files, sync_each(tree, written, &SystemCalls::sync_file));
    TRY(const bool folders, sync_each(tree, changed, &SystemCalls::sync_file));
    complete = files && folders;
  }
  if (complete && !needs_everything_) return {};
  TRY(const FileHandle root, tree.open("", O_RDONLY | O_DIRECTORY));
  if (tree.calls().sync_file_system(root.get()) != 0) return flush_error(errno);
  // syncfs() reports no failed write before Linux 5.8, and later none that it has reported to another program. Each file
  // remembers its own.
  if (!singly) TRY_OK(sync_each(tree, written, &SystemCalls::check_written));
  return {};
}

Result<> Flusher::flush() {
  if (failure_) return *failure_;
  Paths written;
  {
    const std::scoped_lock lock(mutex_);
    written.swap(written_);
  }
  Paths changed = std::exchange(changed_, {});
  const bool has_changes = !written.empty() || !changed.empty();
  if (!has_changes && !needs_everything_) return {};
  const Result<FolderTree> tree = anchor_.open();
  // The first flush waits for the folder: the caller cannot have seen anything in it.
  if (!tree && !has_changes) return {};
  for (const std::string& path : written) changed.emplace(parent_path(path));
  Result<> result = tree ? flush_tree(*tree, written, changed) : gone_before_flush();
  if (!result) failure_ = result.error();
  needs_everything_ = false;
  return result;
}

}  // namespace gabion::sync
