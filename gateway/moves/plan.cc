#include "gateway/moves/plan.h"

#include <set>

#include "gateway/files/steps.h"

namespace gabion::gateway::moves {
namespace {

using objects::NodeRef;

struct Planner {
  Job& job;
  const Inspector& inspect;
  std::vector<objects::FileLock> source_locks = {}, target_locks = {};
  Plan plan = {};

  Outcome<> check_entry(const Entry& entry, const std::string& to) const {
    TRY_OK(objects::check_path(to));
    // A policy may ask for the named key or the tags, which only the copy itself states.
    const bool states_more = !entry.version().encryption().empty() || !entry.version().tags().empty();
    const bool may_write = states_more || job.layer.objects.allows(job.target, "s3:PutObject", to);
    const bool may_read = entry.state().is_folder() || job.allows("s3:GetObject", entry);
    if (!may_write || !may_read || !job.allows("s3:DeleteObject", entry)) return Failure(s3::kAccessDenied);
    TRY_OK(objects::check_removable(job.source, source_locks, entry.path()));
    return objects::check_unlocked(job.target, target_locks, to);
  }

  // During a save by rename, no file has the locked name.
  Outcome<> check_locks_below(const Entry& folder) const {
    for (const objects::FileLock& lock : source_locks) {
      if (!lock.path.starts_with(folder.path())) continue;
      const Outcome<> unlocked = objects::check_unlocked(job.source, source_locks, lock.path);
      if (!unlocked) return files::about(lock.path, unlocked.error());
    }
    return {};
  }

  task<Outcome<>> add_entry(const Entry& entry, std::string to) {
    if (const auto allowed = check_entry(entry, to); !allowed) co_return files::about(entry.path(), allowed.error());
    if (inspect) inspect(entry);
    ++(entry.state().is_folder() ? plan.folders : plan.files);
    if (entry.state().is_folder()) co_return Outcome<>();
    CO_TRY(const std::vector<Entry> history, co_await job.history(job.source, entry));
    for (const Entry& version : history) {
      if (version.state().deleted()) continue;
      const bool follows = &version == &history.front() || job.allows("s3:GetObjectVersion", version);
      ++(follows ? plan.versions : plan.versions_left);
      if (follows) plan.bytes += version.state().size();
      plan.erases = plan.erases && follows && job.allows("s3:DeleteObjectVersion", version);
    }
    co_return Outcome<>();
  }

  // What an earlier move of the item has made is continued if it is still at this path.
  task<Outcome<>> choose_node(Item& item, const std::string& path) const {
    CO_TRY(const auto there, co_await job.find(job.target, NodeRef::by_path(path)));
    const bool is_chosen = !item.new_node().empty();
    for (std::string node = item.node();;) {
      node = is_chosen ? item.new_node() : job.new_node(node, job.record.folder(), item.name());
      item.set_new_node(node);
      if (there && there->state().node() == node && !is_chosen) co_return Outcome<>();
      CO_TRY(const auto elsewhere, co_await job.find(job.target, NodeRef::by_id(node)));
      if (!elsewhere) co_return there ? Outcome<>(files::about(path, objects::kNameTaken)) : Outcome<>();
      if (is_chosen) co_return Failure(objects::kNodeIdTaken);
    }
  }

  task<Outcome<>> add_item(Item& item, const Entry& folder) {
    const auto ref = NodeRef::by_id(item.node());
    CO_TRY(const Entry entry, co_await job.layer.trees.find(job.source, ref));
    if (entry.path().empty()) co_return Failure(s3::kInvalidRequest, "The root of a disk cannot be moved.");
    item.set_parent(entry.state().parent());
    if (item.name().empty()) item.set_name(entry.state().name());
    std::string to = folder.path() + item.name();
    if (item.replaces() == 0) CO_CHECK(co_await choose_node(item, to));
    if (!entry.state().is_folder()) co_return co_await add_entry(entry, to);
    to.push_back('/');
    // A share gives the same files a second disk name.
    if (job.record.from().id() == job.record.to().id() &&
        job.target.bucket.full_key(to).starts_with(job.source.bucket.full_key(entry.path()))) {
      co_return Failure(objects::kMoveIntoItself);
    }
    CO_CHECK(co_await add_entry(entry, to));
    CO_CHECK(check_locks_below(entry));
    const files::Visitor visit = [&](const Entry& below, std::string relative) { return add_entry(below, to + relative); };
    co_return co_await files::walk(job.layer, job.source, entry, visit);
  }
};

}  // namespace

task<Outcome<Plan>> make_plan(Job& job, Inspector inspect) {
  const objects::Layer& layer = job.layer;
  const auto ref = NodeRef::by_id(job.record.folder());
  CO_TRY(const Entry folder, co_await layer.trees.find(job.target, ref));
  if (!folder.state().is_folder()) co_return Failure(s3::kInvalidArgument, "The parent is a file, not a folder.");
  Planner planner{job, inspect};
  // An original is erased only after its copy was seen in the other history.
  planner.plan.erases = !job.source.bucket.record.mfa_delete() && layer.objects.allows(job.source, "s3:ListBucketVersions", {}) &&
                        layer.objects.allows(job.target, "s3:ListBucketVersions", {});
  CO_TRY(planner.source_locks, co_await layer.trees.locks(job.source));
  CO_TRY(planner.target_locks, co_await layer.trees.locks(job.target));
  std::set<std::string> names, nodes;
  for (Item& item : *job.record.mutable_items()) {
    CO_CHECK(co_await files::keep_client_waiting(job.source));
    CO_CHECK(co_await planner.add_item(item, folder));
    if (!names.insert(item.name()).second) co_return files::about(item.name(), objects::kNameTaken);
    if (!nodes.insert(item.new_node()).second) co_return Failure(objects::kNodeIdTaken);
  }
  job.record.set_erases(planner.plan.erases);
  job.target.relocates = planner.plan.erases;
  co_return planner.plan;
}

task<Outcome<>> check_room(const Job& job, const Plan& plan) {
  const auto work = [&](const objects::Call& step) {
    return job.layer.trees.check_room(step, plan.bytes, plan.versions + plan.folders);
  };
  co_return co_await files::run_step(job.layer, job.target, files::disk_of(job.target), objects::Step("GetSpace", "GET", {}),
                                     work);
}

}  // namespace gabion::gateway::moves
