#include "gateway/webdav/set_aside.h"

#include "common/aside_name.h"
#include "gateway/files/files.h"

namespace gabion::gateway::webdav {
namespace {

constexpr Duration kAsideRemembered = std::chrono::minutes(1);
constexpr std::size_t kAsideFilesMax = 1000;

task<Outcome<metadata::Version>> move_node(const Service& service, const objects::Call& call, std::string node, std::string from,
                                           std::string to) {
  objects::Move wanted;
  wanted.from = std::move(from);
  wanted.to = std::move(to);
  wanted.source.set_if_node(std::move(node));
  wanted.target.set_if_none_match_any(true);
  co_return co_await files::move(service.layer, call, wanted);
}

// Returns the revision of the file that was copied.
task<Outcome<std::uint64_t>> leave_copy(const Service& service, Resource file, std::string path) {
  CO_TRY(file.entry, co_await find_entry(service, file.call, file.at.path));
  if (!file.entry) co_return Failure(kNotFound);
  objects::WriteOptions write;
  write.conditions.emplace().set_if_none_match_any(true);
  const objects::BucketRef disk = files::disk_of(file.call);
  CO_CHECK(co_await files::copy_file(service.layer, file.call, disk, *file.entry, std::nullopt, path, std::move(write)));
  co_return file.entry->state().revision();
}

}  // namespace

bool sets_aside(const Resource& from, std::string_view to) {
  const std::string_view folder = objects::folder_of(to), path = from.at.path;
  return from.is_file() && objects::folder_of(path) == folder &&
         is_aside_name(path.substr(folder.size()), to.substr(folder.size()));
}

void SetAside::note_move(const Resource& from, const std::string& to, TimePoint now) {
  if (sets_aside(from, to)) note(from, to, now);
}

void SetAside::note_deletion(const Resource& file, TimePoint now) {
  if (file.is_file() && !file.entry->version().encryption().empty()) note(file, {}, now);
}

std::string SetAside::encryption_at(const Resource& vacant, TimePoint now) {
  const std::scoped_lock lock(mutex_);
  const auto found = files_.find({vacant.call.bucket.record.id(), vacant.call.bucket.full_key(vacant.at.path)});
  return found == files_.end() || found->second.expires < now ? std::string() : found->second.encryption;
}

void SetAside::note(const Resource& from, const std::string& to, TimePoint now) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(files_, [now](const auto& each) { return each.second.expires < now; });
  if (files_.size() == kAsideFilesMax) files_.erase(files_.begin());
  files_[{from.call.bucket.record.id(), from.call.bucket.full_key(from.at.path)}] = {
      from.entry->state().node(), to, now + kAsideRemembered, from.entry->version().encryption(), from.call.identity->id};
}

std::optional<SetAside::File> SetAside::take(const Resource& vacant, TimePoint now) {
  const std::scoped_lock lock(mutex_);
  const auto found = files_.extract({vacant.call.bucket.record.id(), vacant.call.bucket.full_key(vacant.at.path)});
  if (!found || found.mapped().expires < now) return std::nullopt;
  return found.mapped();
}

objects::EncryptionChoice inherited_key(const Service& service, const Resource& target) {
  if (target.is_file()) return files::same_named_key(service.layer, target.call, target.entry->version());
  metadata::Version former;
  former.set_encryption(service.set_aside.encryption_at(target, service.layer.clock().now()));
  return files::same_named_key(service.layer, target.call, former);
}

task<void> bring_back(const Service& service, const Resource& vacant, metadata::Preconditions& conditions, std::string incoming) {
  const auto file = service.set_aside.take(vacant, service.layer.clock().now());
  if (!file || file->path.empty() || vacant.entry || file->node == incoming || file->user != vacant.call.identity->id) co_return;
  const auto moved = co_await move_node(service, vacant.call, file->node, file->path, vacant.at.path);
  if (!moved) co_return;
  const auto revision = co_await leave_copy(service, vacant, file->path);
  if (!revision) {
    co_await move_node(service, vacant.call, file->node, vacant.at.path, file->path);
    co_return;
  }
  conditions.set_if_none_match_any(false);
  conditions.set_if_sequence(*revision);
}

}  // namespace gabion::gateway::webdav
