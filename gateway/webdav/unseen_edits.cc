#include "gateway/webdav/unseen_edits.h"

#include "gateway/files/conflict_name.h"
#include "gateway/files/files.h"

namespace gabion::gateway::webdav {
namespace {

// The caller's locks of the file that know another content.
std::vector<Lock> outdated_locks(const Request& request, const LockTable& table, std::string_view path, std::uint64_t content) {
  std::vector<Lock> found;
  for (const Lock* lock : table.covering(path)) {
    const bool is_own = lock->root() == path && lock->creator() == request.identity->id;
    if (is_own && lock->has_content() && lock->content() != content) found.push_back(*lock);
  }
  return found;
}

}  // namespace

task<Outcome<>> keep_unseen_edit(const Service& service, const Request& request, const Resource& file) {
  if (!file.is_file() || file.entry->state().size() == 0) co_return Outcome<>();
  const std::uint64_t content = file.entry->state().content();
  if (outdated_locks(request, file.locks, file.at.path, content).empty()) co_return Outcome<>();
  objects::WriteOptions write;
  write.conditions.emplace().set_if_parent(file.entry->state().parent());
  const objects::BucketRef disk = files::disk_of(file.call);
  const std::string path = std::string(objects::folder_of(file.at.path)) + files::conflict_name(*file.entry);
  CO_CHECK(co_await files::copy_file(service.layer, file.call, disk, *file.entry, std::nullopt, path, std::move(write)));
  co_await note_seen(service, request, file, content);
  co_return Outcome<>();
}

task<void> note_seen(const Service& service, const Request& request, const Resource& file, std::uint64_t content) {
  if (outdated_locks(request, file.locks, file.at.path, content).empty()) co_return;
  const Locks::Edit edit = [&](LockTable& table) {
    for (Lock& lock : outdated_locks(request, table, file.at.path, content)) {
      lock.set_content(content);
      table.add(std::move(lock));
    }
    return Outcome<>();
  };
  co_await service.locks.change(file.call, edit);
}

}  // namespace gabion::gateway::webdav
