#include "gateway/files/rewind.h"

#include <fmt/format.h>

#include <span>
#include <unordered_set>

#include "common/crypto/digest.h"
#include "gateway/files/buried.h"
#include "gateway/files/steps.h"
#include "gateway/objects/aside_names.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::files {
namespace {

using metadata::NodeState;
using Time = RewindPlan::Time;

constexpr s3::ErrorCode kLeavesDeny{"LeavesDeny", 409, "The earlier path is outside a Deny that covers the present one."};
constexpr int kRewindAttempts = 8;  // of one step, while other steps or callers move what it needs

task<Outcome<std::optional<Entry>>> find_live(const Layer& layer, const Call& call, objects::NodeRef ref) {
  auto found = co_await layer.trees.find(call, ref);
  if (!found && found.error().code != &s3::kNoSuchKey) co_return found.error();
  co_return found ? std::optional(*std::move(found)) : std::nullopt;
}

// Makes one node what it was, from whatever it is by now.
struct NodeRewind {
  const Layer& layer;
  const Call& call;
  const RewindPlan& plan;
  const std::string& node;
  const std::unordered_set<std::string_view>& planned;  // the nodes that have a step
  const objects::DenyRules& denials;
  const DeleteOptions& removal;

  Outcome<> check_denials(const std::string& from, const std::string& to) const {
    if (from == to || !denials.would_escape(from, to)) return {};
    return Failure(kLeavesDeny,
                   fmt::format("A policy denies access to '{}' that it would not deny at the earlier path. If that is "
                               "intended, move it there yourself.",
                               from));
  }

  task<Outcome<>> run() const {
    for (int attempt = 1;; ++attempt) {
      auto result = co_await once();
      if (result || attempt == kRewindAttempts) co_return result;
      const s3::ErrorCode* const code = result.error().code;
      if (code != &objects::kNodeMoved && code != &objects::kParentMoved && code != &objects::kStaleRevision) co_return result;
    }
  }

  task<Outcome<>> once() const {
    const auto then = plan.state(node, Time::then);
    CO_TRY(const auto now, co_await find_live(layer, call, objects::NodeRef::by_id(node)));
    if (!then) {
      if (now) CO_CHECK(co_await remove(layer, call, *now, removal));
      co_return Outcome<>();
    }
    CO_TRY(const auto parent, co_await find_live(layer, call, objects::NodeRef::by_id(then->parent())));
    if (!parent) co_return Failure(s3::kNoSuchKey, "The folder that it was in does not exist.");
    const std::string path = parent->path() + then->name() + (then->is_folder() ? "/" : "");
    if (now && now->path() != path) CO_CHECK(check_denials(path_before(*now), path));
    if (!now || now->path() != path) CO_CHECK(co_await clear_name(parent->path() + then->name(), then->parent()));
    if (!now && then->is_folder()) {
      CO_CHECK(co_await make_folder(layer, call, path, node, then->parent()));
      co_return Outcome<>();
    }
    std::optional<std::uint64_t> revision;
    if (now) revision = now->state().revision();
    if (now && now->path() != path) {
      CO_TRY(const metadata::Version moved, co_await move_to(*now, path, then->parent()));
      revision = moved.sequence();
    }
    if (now && now->state().content() == then->content()) co_return Outcome<>();
    co_return co_await restore_content(*then, path, revision);
  }

  // Earlier steps may have moved the folders above it. If someone else has moved it, the plan does not know its path.
  std::string path_before(const Entry& entry) const {
    const auto known = plan.state(entry.state().node(), Time::now);
    return known && known->parent() == entry.state().parent() ? plan.path(entry.state().node(), Time::now) : entry.path();
  }

  task<Outcome<metadata::Version>> move_to(const Entry& entry, std::string path, std::string parent) const {
    objects::Move wanted;
    wanted.from = entry.path();
    wanted.to = std::move(path);
    wanted.source.set_if_node(entry.state().node());
    wanted.target.set_if_none_match_any(true);
    wanted.target.set_if_parent(parent);
    co_return co_await move(layer, call, wanted);
  }

  // What has the name now gets a temporary one, until its own step moves or removes it.
  task<Outcome<>> clear_name(std::string path, std::string parent) const {
    CO_TRY(const auto other, co_await find_live(layer, call, objects::NodeRef::by_path(path)));
    if (!other) co_return Outcome<>();
    const NodeState& state = other->state();
    if (!planned.contains(state.node()) || !plan.is_displaced(state.node())) co_return Failure(objects::kNameTaken);
    if (plan.state(state.node(), Time::then)) CO_CHECK(check_denials(path_before(*other), plan.path(state.node(), Time::then)));
    const std::string name = objects::rewound_name(state.name(), state.node());
    std::string aside = fmt::format("{}{}{}", objects::folder_of(path), name, state.is_folder() ? "/" : "");
    CO_CHECK(co_await move_to(*other, std::move(aside), std::move(parent)));
    co_return Outcome<>();
  }

  // `revision`: of the live file at the path; absent if there is none.
  task<Outcome<>> restore_content(const NodeState& then, const std::string& path, std::optional<std::uint64_t> revision) const {
    CO_TRY(const auto content, co_await layer.trees.find_content(call, then));
    if (!content) co_return Failure(s3::kNoSuchVersion, "The version of that moment is no longer kept.");
    CO_CHECK(check_denials(content->path(), path));
    if (!revision && content->path() != path) {
      CO_TRY(const auto back, co_await bring_back(content->path(), path));
      if (back && back->entry().content() == then.content()) co_return Outcome<>();
      if (back) co_return co_await restore_content(then, path, back->sequence());
    }
    if (!revision && content->path() == path) {
      CO_TRY(const bool done, co_await undelete(then, path));
      if (done) co_return Outcome<>();
    }
    objects::WriteOptions options;
    options.attributes.mutable_entry()->set_node(node);
    options.attributes.mutable_entry()->set_mtime_ns(then.mtime_ns());
    options.conditions.emplace().set_if_sequence(revision.value_or(0));
    options.conditions->set_if_parent(then.parent());
    const objects::BucketRef disk = disk_of(call);
    std::string version = objects::version_text(call.version_ids, content->version().version_id());
    const auto copied = co_await copy_file(layer, call, disk, *content, std::move(version), path, std::move(options));
    // Another step has moved the version since it was found.
    if (!copied) co_return copied.error().code == &s3::kNoSuchVersion ? Failure(objects::kNodeMoved) : copied.error();
    co_return Outcome<>();
  }

  // Takes the file out of the trash at another path, with its history. Absent if it is not there, or the caller may only copy it.
  task<Outcome<std::optional<metadata::Version>>> bring_back(const std::string& from, const std::string& path) const {
    std::optional<metadata::Version> back;
    const auto file = co_await find_deleted(from);
    Outcome<metadata::Version> moved = file ? Failure(s3::kNoSuchKey) : file.error();
    if (file) moved = co_await layer.trees.restore_buried(call, *file, path);
    if (!moved && moved.error().code != &s3::kAccessDenied && moved.error().code != &s3::kNoSuchKey) co_return moved.error();
    if (moved) back = *std::move(moved);
    co_return back;
  }

  // Another step may bury it, or uncover it, between the reads.
  task<Outcome<Entry>> find_deleted(const std::string& path) const {
    const auto ref = objects::NodeRef::by_path(path);
    const objects::PageQuery first({}, 1);
    for (int attempt = 0; attempt < 2; ++attempt) {
      CO_TRY(const objects::EntryPage page, co_await layer.trees.children_with_deleted(call, ref, first));
      if (page.subject.has_marker() && page.subject.state().node() == node) co_return page.subject;
      CO_TRY(const auto buried, co_await find_buried(layer, call, path));
      for (const BuriedFile& file : buried) {
        if (file.entry.state().node() == node) co_return file.entry;
      }
    }
    co_return Failure(s3::kNoSuchKey);
  }

  // Unlike a copy, this needs no room in the quota. False: the wanted version is not the one that the trash would bring back.
  task<Outcome<bool>> undelete(const NodeState& then, const std::string& path) const {
    const auto ref = objects::NodeRef::by_path(path);
    const objects::PageQuery first({}, 1);
    CO_TRY(objects::EntryPage page, co_await layer.trees.children_with_deleted(call, ref, first));
    const NodeState& top = page.subject.state();
    if (!page.subject.has_marker() || top.content() != then.content() || top.node() != node) co_return false;
    const std::vector<Entry> one(1, page.subject);
    CO_TRY(const auto each, co_await layer.trees.undelete(call, one));
    CO_CHECK(each.front());
    co_return true;
  }
};

class Rewind {
 public:
  Rewind(const Layer& layer, const Call& call, RewindBudget& budget, const objects::DenyRules& denials)
      : layer_(layer), call_(call), budget_(budget), denials_(denials) {}
  Rewind(const Rewind&) = delete;
  Rewind& operator=(const Rewind&) = delete;
  ~Rewind() { budget_.nodes -= charged_; }

  task<Outcome<RewindReport>> run(const RewindOptions& options) {
    CO_TRY(const Entry scope, co_await layer_.trees.find(call_, options.folder));
    if (!scope.state().is_folder()) co_return Failure(s3::kInvalidArgument, "Only a folder or a whole disk can be rewound.");
    const std::string probe = scope.path() + "x";
    if (!options.preview && !layer_.objects.allows(call_, "s3:PutObject", probe)) co_return Failure(s3::kAccessDenied);
    report_.undo = options.cursor;
    // One deletion, also if it is repeated, so that a folder and its contents are one item of the trash.
    removal_.deletion = sha256(as_bytes(options.cursor)).substr(0, objects::kNodeIdBytes);
    CO_CHECK(co_await load());
    const std::vector<RewindPlan::Step> steps = plan_.steps(scope.state().node());
    describe(steps);
    if (options.preview) co_return std::move(report_);
    const std::string undone_since = steps.empty() ? std::string() : options.cursor;
    CO_CHECK(co_await layer_.trees.record_rewind(call_, scope.path(), undone_since));
    CO_CHECK(co_await carry_out(steps));
    co_return std::move(report_);
  }

 private:
  // The feed is read last, so a folder that was looked up and has no entry is unchanged since the moment.
  task<Outcome<>> load() {
    for (int round = 0; round < kRewindAttempts; ++round) {
      CO_CHECK(co_await read_feed());
      std::vector<std::string> missing = plan_.missing_folders();
      if (missing.empty()) co_return Outcome<>();
      while (!missing.empty()) {
        std::string node = std::move(missing.back());
        missing.pop_back();
        if (node.empty() || plan_.state(node, Time::now) || plan_.state(node, Time::then)) continue;
        CO_TRY(const auto folder, co_await find_live(layer_, call_, objects::NodeRef::by_id(std::move(node))));
        if (!folder) continue;
        plan_.add_unchanged(folder->state());
        missing.push_back(folder->state().parent());
        CO_CHECK(co_await grow());
      }
    }
    co_return Failure(s3::kServiceUnavailable, "The folders of the disk change too fast to plan a rewind. Try again.");
  }

  task<Outcome<>> read_feed() {
    constexpr std::size_t kChangesPerRead = 2000;
    for (bool more = true; more;) {
      CO_TRY(objects::ChangePage page, co_await layer_.trees.changes(call_, report_.undo, kChangesPerRead));
      if (plan_.size() == 0 && !page.changes.empty()) CO_CHECK(co_await check_history(page.changes.front().time_us()));
      for (const metadata::JournalEntry& entry : page.changes) plan_.add_change(entry);
      report_.undo = std::move(page.cursor);
      more = page.more;
      CO_CHECK(co_await grow());
    }
    co_return Outcome<>();
  }

  // The feed is kept for longer than the versions that its changes have superseded.
  task<Outcome<>> check_history(WallMicros first_change) const {
    constexpr WallMicros kMicrosPerDay = 86'400'000'000;
    CO_TRY(const objects::Retention retention, co_await layer_.disks.retention(call_));
    const auto days = retention.history_days;
    if (!days || first_change + *days * kMicrosPerDay >= layer_.clock().wall()) co_return Outcome<>();
    co_return Failure(objects::kCursorExpired, fmt::format("The disk keeps its history for only {} days.", *days));
  }

  task<Outcome<>> grow() {
    const std::size_t all = budget_.nodes += plan_.size() - charged_;
    charged_ = plan_.size();
    if (charged_ > RewindBudget::kNodesMax) {
      co_return Failure(s3::kInvalidRequest, fmt::format("More than {} files and folders of the disk have changed since then. "
                                                         "Choose a later moment.",
                                                         RewindBudget::kNodesMax));
    }
    if (all > RewindBudget::kNodesMax) co_return Failure(s3::kSlowDown, "Other rewinds are using the memory. Try again later.");
    co_return co_await keep_client_waiting(call_);
  }

  std::string path_of(const RewindPlan::Step& step) const {
    return plan_.path(*step.node, step.action == RewindPlan::Action::remove ? Time::now : Time::then);
  }

  void describe(const std::vector<RewindPlan::Step>& steps) {
    report_.total = steps.size();
    for (const RewindPlan::Step& step : std::span(steps).first(std::min(steps.size(), RewindReport::kListedMax))) {
      const bool moves = step.action != RewindPlan::Action::remove && plan_.is_displaced(*step.node);
      report_.changes.push_back({step.action, step.is_folder, path_of(step), moves ? plan_.path(*step.node, Time::now) : ""});
    }
  }

  // Folders go one at a time, as they change the paths of others. Files go together.
  task<Outcome<>> carry_out(std::span<const RewindPlan::Step> steps) {
    for (const RewindPlan::Step& step : steps) planned_.insert(*step.node);
    while (!steps.empty() && client_) {
      const auto is_alike = [&first = steps.front()](const RewindPlan::Step& step) {
        return !step.is_folder && (step.action == RewindPlan::Action::remove) == (first.action == RewindPlan::Action::remove);
      };
      const auto count = std::max<std::size_t>(1, std::ranges::find_if_not(steps, is_alike) - steps.begin());
      co_await run_together(call_, count, [&](std::size_t i) { return take_step(steps[i]); });
      steps = steps.subspan(count);
    }
    co_return client_;
  }

  task<void> take_step(const RewindPlan::Step& step) {
    if (!client_) co_return;
    auto alive = co_await keep_client_waiting(call_);
    if (!alive) client_ = std::move(alive);
    std::string path = path_of(step);
    const auto work = [&](const Call& call) -> task<Outcome<>> {
      const NodeRewind one{layer_, call, plan_, *step.node, planned_, denials_, removal_};
      co_return co_await one.run();
    };
    const auto result = co_await run_step(layer_, call_, disk_of(call_), objects::Step("RewindNode", "PUT", {}, path), work);
    if (!result && ++report_.failed <= RewindReport::kListedMax) report_.failures.emplace_back(std::move(path), result.error());
  }

  const Layer& layer_;
  const Call& call_;
  RewindBudget& budget_;
  const objects::DenyRules& denials_;
  std::size_t charged_ = 0;
  DeleteOptions removal_;
  RewindPlan plan_;
  std::unordered_set<std::string_view> planned_;
  RewindReport report_;
  Outcome<> client_;  // fails once it has gone
};

}  // namespace

task<Outcome<RewindReport>> rewind(const Layer& layer, const Call& call, RewindBudget& budget, const RewindOptions& options) {
  Rewind rewinding(layer, call, budget, options.denials);
  co_return co_await rewinding.run(options);
}

}  // namespace gabion::gateway::files
