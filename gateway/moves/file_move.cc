#include "gateway/moves/file_move.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "gateway/files/conflict_name.h"
#include "gateway/files/steps.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::moves {
namespace {

using objects::NodeRef;

constexpr int kFileAttempts = 8;  // while others save or move the file
constexpr std::size_t kErasedPerCommit = 500;

// A copy names its original in Version.source.
std::string origin_of(const Job& job) { return fmt::format("move:{:016x}", job.record.from().id()); }
std::string stamp_of(const Entry& original) {
  return fmt::format("{}.{}", original.state().content(), original.version().modified_us());
}

// The stamps of the versions that have arrived in a file since it was last deleted.
struct Arrived {
  Arrived() = default;

  std::set<std::string> all;
  std::string newest;
  bool is_current = false;  // nobody has written on top of them
  bool is_all = true;       // it has no other version
};

task<Outcome<Arrived>> read_arrived(const Job& job, const std::optional<Entry>& copy) {
  Arrived out;
  if (!copy) co_return out;
  CO_TRY(const std::vector<Entry> history, co_await job.history(job.target, *copy));
  if (history.empty() || history.front().state().revision() != copy->state().revision()) co_return Failure(files::kSourceChanged);
  for (const Entry& version : history) {
    if (version.state().deleted()) break;
    const metadata::VersionSource& source = version.version().source();
    if (source.replica() || source.origin() != origin_of(job)) {
      out.is_all = false;
      continue;
    }
    if (out.all.empty()) {
      out.newest = source.version();
      out.is_current = out.is_all;
    }
    out.all.insert(source.version());
  }
  co_return out;
}

// The id of the copy that the move makes of an entry where that is now; empty if it has left what is being moved.
task<Outcome<std::string>> copy_id_of(const Job& job, Entry entry) {
  const metadata::NodeState& state = entry.state();
  for (const Item& top : job.record.items()) {
    if (top.node() == state.node())
      co_return state.is_folder() || top.parent() == state.parent() ? top.new_node() : std::string();
  }
  if (state.parent().empty()) co_return std::string();
  CO_TRY(auto parent, co_await job.find(job.source, NodeRef::by_id(state.parent())));
  if (!parent) co_return Failure(files::kSourceChanged);
  CO_TRY(const std::string folder, co_await copy_id_of(job, *std::move(parent)));
  if (folder.empty()) co_return folder;
  co_return job.new_node(state.is_folder() ? std::string() : state.node(), folder, state.name());
}

struct FileMove {
  const Job& job;
  const Item& item;
  const std::string& folder;

  // The versions that the copy lacks, the newest first.
  task<Outcome<std::vector<Entry>>> missing(const Entry& file, const Arrived& arrived) const {
    CO_TRY(std::vector<Entry> history, co_await job.history(job.source, file));
    if (history.empty() || history.front().state().revision() != file.state().revision())
      co_return Failure(files::kSourceChanged);
    std::vector<Entry> out;
    for (Entry& version : history) {
      if (version.state().deleted()) continue;
      if (!out.empty() && arrived.all.contains(stamp_of(version))) break;
      // The quotas were waived on this condition.
      if (job.record.erases() && !job.allows("s3:DeleteObjectVersion", version)) co_return Failure(s3::kAccessDenied);
      if (out.empty() || job.allows("s3:GetObjectVersion", version)) out.push_back(std::move(version));
    }
    co_return out;
  }

  // Why a write on top of this revision of the copy has failed. kSourceChanged asks for another attempt, as when another move
  // of the file to the same place has written first.
  task<Outcome<>> explain(const Failure& failure, std::uint64_t revision) const {
    if (job.is_transient(failure)) co_return failure;
    CO_TRY(const auto copy, co_await job.find(job.target, NodeRef::by_id(item.new_node())));
    const std::uint64_t current = copy ? copy->state().revision() : 0;
    if (current != revision || failure.code == &objects::kParentMoved) co_return Failure(files::kSourceChanged);
    co_return failure;
  }

  task<Outcome<>> copy_versions(const Entry& file) const {
    CO_TRY(const auto copy, co_await job.find(job.target, NodeRef::by_id(item.new_node())));
    CO_TRY(const Arrived arrived, co_await read_arrived(job, copy));
    std::uint64_t revision = copy ? copy->state().revision() : 0;
    const bool overwrites = copy && revision == item.replaces();
    if (arrived.newest == stamp_of(file) && !overwrites) co_return Outcome<>();
    if (copy && !arrived.is_current && !overwrites) co_return Failure(objects::kNameTaken, "The file was changed in both disks.");
    CO_TRY(const auto parent, co_await job.find(job.target, NodeRef::by_id(folder)));
    if (!parent) co_return Failure(objects::kParentMoved);
    const std::string path = copy ? copy->path() : parent->path() + item.name();
    const objects::BucketRef from = files::disk_of(job.source);
    CO_TRY(std::vector<Entry> versions, co_await missing(file, arrived));
    for (Entry& version : std::views::reverse(versions)) {
      objects::WriteOptions write;
      write.keeps_time = true;
      if (copy && item.replaces() != 0) write.encryption = files::same_named_key(job.layer, job.target, copy->version());
      write.keeps_writer = job.record.erases();  // or the author's quota would be charged twice
      write.attributes.mutable_entry()->set_node(item.new_node());
      write.conditions.emplace().set_if_parent(copy ? copy->state().parent() : folder);
      write.conditions->set_if_none_match_any(revision == 0);
      if (revision != 0) write.conditions->set_if_sequence(revision);
      metadata::VersionSource& source = *version.mutable_version()->mutable_source();
      source.Clear();
      source.set_origin(origin_of(job));
      source.set_version(stamp_of(version));
      std::optional<std::string> id;
      if (&version != &versions.front()) id = objects::version_text(job.source.version_ids, version.version().version_id());
      const auto made = co_await files::copy_file(job.layer, job.target, from, version, std::move(id), path, std::move(write));
      if (!made) co_return co_await explain(made.error(), revision);
      revision = made->sequence();
    }
    co_return Outcome<>();
  }

  task<Outcome<>> copy_and_delete(const Entry& listed) const {
    for (int attempt = 1;; ++attempt) {
      CO_TRY(const auto file, co_await job.find(job.source, NodeRef::by_path(listed.path())));
      if (!file || file->state().node() != item.node()) co_return Failure(objects::kNodeMoved);
      if (item.has_if_revision() && item.if_revision() != file->state().revision()) co_return Failure(objects::kStaleRevision);
      Outcome<> moved = co_await copy_versions(*file);
      if (moved) moved = co_await delete_entry(job, job.source, *file);
      if (moved || attempt == kFileAttempts) co_return moved;
      const s3::ErrorCode* const code = moved.error().code;
      const bool is_gone = code == &s3::kNoSuchKey || code == &s3::kNoSuchVersion;
      if (code != &objects::kStaleRevision && code != &files::kSourceChanged && !is_gone) co_return moved;
    }
  }

  // The file stays in the source, so a copy that nobody has edited must not look like it.
  task<Outcome<>> withdraw(const Entry& listed) const {
    CO_TRY(const auto copy, co_await job.find(job.target, NodeRef::by_id(item.new_node())));
    CO_TRY(const Arrived arrived, co_await read_arrived(job, copy));
    CO_CHECK(co_await files::keep_client_waiting(job.source));
    CO_TRY(const auto original, co_await job.find(job.source, NodeRef::by_id(item.node())));
    if (!original || !copy || !arrived.is_all || item.replaces() != 0) co_return Outcome<>();
    // Another move may have seen that the copy is complete, and be about to delete the original.
    if (arrived.newest == stamp_of(*original)) {
      if (original->path() == listed.path()) co_return Outcome<>();
      CO_TRY(const std::string wanted, co_await copy_id_of(job, *original));
      if (wanted == item.new_node()) co_return Outcome<>();
    }
    co_return co_await delete_entry(job, job.target, *copy);
  }
};

}  // namespace

task<Outcome<>> delete_entry(const Job& job, const objects::Call& disk, const Entry& entry) {
  files::DeleteOptions how;
  if (!entry.state().is_folder()) how.if_revision = entry.state().revision();
  how.deletion = job.record.deletion();
  const auto work = [&](const objects::Call& step) { return files::remove(job.layer, step, entry, how); };
  const objects::Step step("DeleteNode", "DELETE", {}, entry.path());
  co_return co_await files::run_step(job.layer, disk, files::disk_of(disk), step, work);
}

task<Outcome<>> erase_deleted(const Job& job, std::vector<Entry> versions) {
  // The oldest first, as a marker can go only after what it hides.
  while (!versions.empty()) {
    std::vector<objects::Removal> batch;
    for (; !versions.empty() && batch.size() < kErasedPerCommit; versions.pop_back()) {
      objects::Removal& removal = batch.emplace_back();
      removal.object.key = versions.back().path();
      removal.object.version = objects::version_text(job.source.version_ids, versions.back().version().version_id());
      removal.purges = true;
    }
    CO_CHECK(co_await files::erase_versions(job.layer, job.source, std::move(batch)));
  }
  co_return Outcome<>();
}

task<Outcome<>> erase_original(const Job& job, const Entry& deleted, std::string copy) {
  Outcome<Arrived> arrived = Failure(files::kSourceChanged);
  for (int attempt = 0; attempt < kFileAttempts && !arrived && arrived.error().code == &files::kSourceChanged; ++attempt) {
    CO_TRY(const auto file, co_await job.find(job.target, NodeRef::by_id(copy)));
    arrived = co_await read_arrived(job, file);
  }
  if (!arrived) co_return arrived.error().code == &files::kSourceChanged ? Outcome<>() : Outcome<>(arrived.error());
  CO_TRY(std::vector<Entry> history, co_await job.history(job.source, deleted));
  std::erase_if(history, [&](const Entry& each) { return !each.state().deleted() && !arrived->all.contains(stamp_of(each)); });
  co_return co_await erase_deleted(job, std::move(history));
}

task<Outcome<bool>> rename_earlier_arrival(const Job& job, const Item& item, const std::string& folder) {
  CO_TRY(const auto parent, co_await job.find(job.target, NodeRef::by_id(folder)));
  if (!parent) co_return false;
  CO_TRY(const auto earlier, co_await job.find(job.target, NodeRef::by_path(parent->path() + item.name())));
  if (!earlier || earlier->state().is_folder() || earlier->state().node() == item.new_node()) co_return false;
  CO_TRY(const Arrived arrived, co_await read_arrived(job, earlier));
  if (!arrived.is_current) co_return false;
  objects::Move aside;
  aside.from = earlier->path();
  aside.to = parent->path() + files::conflict_name(*earlier);
  aside.source.set_if_sequence(earlier->state().revision());
  aside.target.set_if_none_match_any(true);
  const auto work = [&](const objects::Call& step) { return files::move(job.layer, step, aside); };
  const objects::Step step("MoveNode", "PUT", {}, aside.from);
  CO_CHECK(co_await files::run_step(job.layer, job.target, files::disk_of(job.target), step, work));
  co_return true;
}

task<Outcome<>> move_file(const Job& job, Entry listed, const Item& item, const std::string& folder) {
  // The deletion would be refused too, but only after the copy.
  CO_TRY(const auto locks, co_await job.layer.trees.locks(job.source));
  CO_CHECK(objects::check_removable(job.source, locks, listed.path()));
  const FileMove move{job, item, folder};
  const Outcome<> moved = co_await move.copy_and_delete(listed);
  if (moved && job.record.erases()) co_return co_await erase_original(job, listed, item.new_node());
  if (!moved && moved.error().code != &s3::kInternalError && !job.is_transient(moved.error())) co_await move.withdraw(listed);
  co_return moved;
}

}  // namespace gabion::gateway::moves
