#include "gateway/webdav/unseen_edits.h"

#include <algorithm>

#include "gateway/files/conflict_name.h"
#include "gateway/files/files.h"

namespace gabion::gateway::webdav {
namespace {

// Whether one of the caller's locks of the file knows another content.
bool is_unseen(const Request& request, const Resource& file, std::uint64_t content) {
  return std::ranges::any_of(file.locks.held_by(request.identity->id, file.at.path),
                             [&](const Lock* lock) { return lock->content() != content; });
}

}  // namespace

task<Outcome<>> keep_unseen_edit(const Service& service, const Request& request, const Resource& file) {
  if (!file.is_file() || file.entry->state().size() == 0) co_return Outcome<>();
  const std::uint64_t content = file.entry->state().content();
  if (!is_unseen(request, file, content)) co_return Outcome<>();
  objects::WriteOptions write;
  write.conditions.emplace().set_if_parent(file.entry->state().parent());
  const objects::BucketRef disk = files::disk_of(file.call);
  const std::string path = std::string(objects::folder_of(file.at.path)) + files::conflict_name(*file.entry);
  CO_CHECK(co_await files::copy_file(service.layer, file.call, disk, *file.entry, std::nullopt, path, std::move(write)));
  co_await note_seen(service, request, file, content);
  co_return Outcome<>();
}

task<void> note_seen(const Service& service, const Request& request, const Resource& file, std::uint64_t content) {
  if (!is_unseen(request, file, content)) co_return;
  const Locks::Edit edit = [&](LockTable& table) {
    table.set_known_content(request.identity->id, file.at.path, content);
    return Outcome<>();
  };
  co_await service.locks.change(file.call, edit);
}

}  // namespace gabion::gateway::webdav
