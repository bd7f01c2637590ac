#include "metadata/log/log_opening.h"

#include <algorithm>
#include <tuple>

#include "common/check.h"
#include "common/log.h"
#include "common/planted_bugs.h"

namespace gabion::metadata {

task<Result<std::unique_ptr<MirroredLog>>> MirroredLog::open(LogOptions options, Rng& rng) {
  std::unique_ptr<MirroredLog> log(new MirroredLog(options));
  LogOpening opening(*log, options, rng);
  CO_CHECK(co_await opening.run());
  co_return log;
}

namespace {

std::string names_of(const std::vector<DriveId>& drives) {
  std::string out;
  for (const DriveId& drive : drives) out += (out.empty() ? "drive " : " or drive ") + drive.to_hex();
  return out;
}

}  // namespace

LogOpening::LogOpening(MirroredLog& log, const LogOptions& options, Rng& rng)
    : log_(log), options_(options), rng_(rng), findings_(options.drives.size()) {}

task<Result<void>> LogOpening::run() {
  log_.opening_ = LogId::random(rng_);
  co_await inspect();
  const auto any = [this](auto&& holds) { return std::any_of(findings_.begin(), findings_.end(), holds); };
  if (!any([](const Finding& f) { return f.inventory.has_value(); })) {
    co_return Error(Errc::unavailable, "no drive of the metadata log can be used: " + reasons());
  }
  if (!any([](const Finding& f) { return f.inventory && !f.inventory->empty(); })) co_return co_await create();
  CO_CHECK(co_await choose_members());
  CO_CHECK(co_await load_tail());
  CO_CHECK(judge_tail());
  CO_CHECK(co_await equalize());
  co_return co_await join();
}

task<Result<void>> LogOpening::on(std::size_t replica, MirroredLog::Operation operation) {
  auto outcome = co_await log_.run_one(replica, std::move(operation));
  co_return std::move(outcome.result);
}

void LogOpening::give_up(std::size_t replica, const Error& error) {
  const bool may_resume = usable(replica) && error.code == Errc::exhausted;
  findings_[replica].inventory.reset();
  findings_[replica].member = false;
  findings_[replica].tail.clear();
  if (may_resume) log_.set_suspended(replica, error.message);
  else log_.set_failed(replica, error.message);
}

std::string LogOpening::reasons() const {
  std::string out;
  for (const auto& replica : log_.replicas_) {
    if (replica.error.empty()) continue;
    if (!out.empty()) out += "; ";
    out += "drive " + replica.id.to_hex() + ": " + replica.error;
  }
  return out;
}

task<void> LogOpening::inspect() {
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!log_.replicas_[i].files) {
      give_up(i, Error(Errc::unavailable, "the drive is missing"));
      continue;
    }
    auto inventory = std::make_shared<LogReplica::Inventory>();
    auto result = co_await on(i, [inventory](LogReplica& files) -> Result<void> {
      TRY(*inventory, files.inspect());
      return {};
    });
    if (result) findings_[i].inventory = std::move(*inventory);
    else give_up(i, result.error());
  }
}

task<Result<void>> LogOpening::create() {
  if (!options_.allow_new) co_return Error(Errc::not_found, "there is no metadata log on any of the drives");
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (usable(i)) continue;
    co_return Error(
        Errc::unavailable,
        "refusing to create a new metadata log while a drive that may hold one is unusable: " + reasons());
  }
  log_.id_ = LogId::random(rng_);
  for (auto& replica : log_.replicas_) replica.healthy = true;
  co_await log_.write_members();
  const std::string header = segment_header(log_.id_, 1);
  auto outcomes = co_await log_.run_all([header](LogReplica& files) { return files.roll(1, header); });
  for (auto& outcome : outcomes) CO_CHECK(std::move(outcome.result));
  log_.segments_.emplace(1, header.size());
  log_.bytes_ = header.size();
  co_return Result<void>();
}

std::vector<LogOpening::Known> LogOpening::all_known() const {
  std::vector<Known> all;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!usable(i)) continue;
    const LogReplica::Inventory& inventory = *findings_[i].inventory;
    if (inventory.members) all.push_back({i, &*inventory.members, inventory.agreed, false});
    if (inventory.before) all.push_back({i, &*inventory.before, true, false});
    if (inventory.others) all.push_back({i, &*inventory.others, true, true});
  }
  std::sort(all.begin(), all.end(), [](const Known& a, const Known& b) {
    return std::tuple(b.members->epoch, a.replica) < std::tuple(a.members->epoch, b.replica);
  });
  return all;
}

// Those who went another way have nothing of their own as long as they had not all agreed on it, or wrote nothing since.
bool LogOpening::has_its_own(const Known& known, const Members& newest, const std::vector<Known>& all) const {
  if (!known.agreed || is_continued_by(*known.members, newest)) return false;
  if (known.told) {  // where one of those it was told of is here, that one speaks for itself
    return std::none_of(all.begin(), all.end(), [&](const Known& other) {
      return !other.told && other.agreed && is_continued_by(*known.members, *other.members);
    });
  }
  const auto& end = findings_[known.replica].end;
  return !end || !adds_nothing_to(newest, *known.members, *end);
}

// Read only where drives went on without each other.
task<void> LogOpening::find_ends() {
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    Finding& finding = findings_[i];
    if (!usable(i) || !finding.inventory->members) continue;
    const auto& segments = finding.inventory->segments;
    for (auto segment = segments.rbegin(); segment != segments.rend() && !finding.end; ++segment) {
      const auto content = co_await read_segment(i, segment->first);
      if (!content) break;
      const auto records = scan_segment(*content, finding.inventory->members->log, segment->first);
      if (!records.empty()) finding.end = records.back().header;
    }
  }
}

Error LogOpening::apart(const std::vector<Known>& all) const {
  const Known& one = all.front();
  const auto other = std::find_if(all.begin(), all.end(), [&](const Known& k) { return has_its_own(k, *one.members, all); });
  const auto side = [this](const Known& known) {
    return fmt::format("drive {} has acknowledged entries up to {} or later (copies: {})",
                       log_.replicas_[known.replica].id.to_hex(), known.members->committed, names_of(known.members->drives));
  };
  return {Errc::invalid,
          fmt::format("the drives of the metadata log have diverged (split brain) and hold different histories: {}, {}. One side "
                      "must be discarded, with the changes that only it has: take its drives out and start the node; before they "
                      "come back, remove the folder metadata from them",
                      side(one), side(other == all.end() ? one : *other))};
}

// The newest epoch that anybody knows of, as a member or because it was left behind, and from which nobody went another way.
task<Result<void>> LogOpening::find_newest() {
  const auto all = all_known();
  if (all.empty()) co_return Error(Errc::corrupt, "the list of log replicas is damaged on every drive");
  for (const Known& known : all) {
    if (known.members->log == all.front().members->log) continue;
    co_return Error(Errc::invalid, "the drives hold different metadata logs: drive " +
                                       log_.replicas_[known.replica].id.to_hex() + " does not belong to the others");
  }
  const auto find = [&] {
    return std::find_if(all.begin(), all.end(), [&](const Known& newest) {
      return std::none_of(all.begin(), all.end(), [&](const Known& k) { return has_its_own(k, *newest.members, all); });
    });
  };
  auto newest = find();
  if (newest == all.end()) {
    co_await find_ends();
    newest = find();
  }
  if (newest == all.end()) co_return apart(all);
  newest_ = *newest->members;
  highest_epoch_ = all.front().members->epoch;
  for (const Known& known : all) {
    if (is_continued_by(*known.members, newest_)) committed_ = std::max(committed_, known.members->committed);
  }
  for (Finding& finding : findings_) {
    finding.strange = finding.inventory && finding.inventory->members && !is_continued_by(*finding.inventory->members, newest_);
  }
  co_return Result<void>();
}

task<Result<void>> LogOpening::choose_members() {
  CO_CHECK(co_await find_newest());
  bool any = false;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!usable(i)) continue;
    const LogReplica::Inventory& inventory = *findings_[i].inventory;
    if (inventory.members) findings_[i].believed = inventory.members->committed;
    findings_[i].member = inventory.members && inventory.members->epoch == newest_.epoch && !findings_[i].strange &&
                          !inventory.others_damaged;
    if (planted(Bug::stale_replica_wins)) findings_[i].member = inventory.members.has_value();
    any = any || findings_[i].member;
  }
  if (!any) {
    co_return Error(Errc::unavailable,
                    "the available drives are stale: other drives hold the end of the metadata log; bring back " +
                        names_of(newest_.drives));
  }
  log_.id_ = newest_.log;
  for (const Finding& finding : findings_) {
    if (!finding.member) continue;
    for (const auto& [first, size] : finding.inventory->segments) segments_[first] = std::max(segments_[first], size);
  }
  tail_first_ = segments_.empty() ? 1 : segments_.rbegin()->first;
  co_return Result<void>();
}

task<Result<std::string>> LogOpening::read_segment(std::size_t replica, std::uint64_t first) {
  auto content = std::make_shared<std::string>();
  CO_CHECK(co_await on(replica, [content, first](LogReplica& files) -> Result<void> {
    TRY(*content, files.read_segment(first));
    return {};
  }));
  co_return std::move(*content);
}

task<Result<void>> LogOpening::load_tail() {
  std::vector<SegmentSource> sources;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    Finding& finding = findings_[i];
    if (!usable(i) || finding.strange || !finding.inventory->segments.contains(tail_first_)) continue;
    auto content = co_await read_segment(i, tail_first_);
    if (!content) {
      give_up(i, content.error());
      continue;
    }
    finding.tail = *content;
    SegmentSource source;
    source.content = std::move(*content);
    source.records = scan_segment(source.content, log_.id_, tail_first_);
    for (const ScannedRecord& record : source.records) finding.believed = std::max(finding.believed, record.header.committed);
    committed_ = std::max(committed_, finding.believed);
    source.believed = finding.member ? UINT64_MAX : finding.believed;
    source.member = finding.member;
    sources.push_back(std::move(source));
  }
  if (std::none_of(findings_.begin(), findings_.end(), [](const Finding& f) { return f.member; })) {
    co_return Error(Errc::unavailable, "the metadata log cannot be read: " + reasons());
  }
  // A segment is begun only when all before it is acknowledged.
  committed_ = std::max(committed_, tail_first_ - 1);
  tail_ = merge_segment(sources, log_.id_, tail_first_, committed_);
  co_return Result<void>();
}

// Nobody can tell what a damaged end held. Damage before it is for those who know what is still needed.
Result<void> LogOpening::judge_tail() {
  if (!tail_.damaged.empty() && tail_.damaged.back().last == committed_) {
    const IndexRange& range = tail_.damaged.back();
    return Error(
        Errc::corrupt,
        fmt::format("entries {} to {} of the metadata log were acknowledged and are damaged on every drive, in {:016x}.log",
                    range.first, range.last, tail_first_));
  }
  last_ = tail_.records.empty() ? tail_first_ - 1 : tail_.records.back().header.index;
  return {};
}

bool LogOpening::all_members_agree(std::uint64_t first) const {
  for (const Finding& finding : findings_) {
    if (!finding.inventory) continue;
    const auto& segments = finding.inventory->segments;
    const auto it = segments.find(first);
    if (!finding.member || it == segments.end() || it->second != segments_.at(first)) return false;
  }
  return true;
}

task<Result<void>> LogOpening::equalize() {
  segments_.erase(tail_first_);
  for (auto it = segments_.begin(); it != segments_.end(); ++it) {
    const auto next = std::next(it);
    const std::uint64_t last = (next == segments_.end() ? tail_first_ : next->first) - 1;
    if (!all_members_agree(it->first)) CO_CHECK(co_await equalize_sealed(it->first, last));
  }
  segments_[tail_first_] = tail_.content.size();
  co_await place_tail();
  if (std::none_of(findings_.begin(), findings_.end(), [](const Finding& f) { return f.inventory.has_value(); })) {
    co_return Error(Errc::unavailable, "the metadata log cannot be written: " + reasons());
  }
  co_return Result<void>();
}

task<Result<MergedSegment>> LogOpening::merge_sealed(std::uint64_t first, std::uint64_t last) {
  std::vector<SegmentSource> sources;
  MergedSegment merged;
  for (const bool members : {true, false}) {
    for (std::size_t i = 0; i < findings_.size(); ++i) {
      const Finding& finding = findings_[i];
      if (!usable(i) || finding.strange || finding.member != members || !finding.inventory->segments.contains(first)) continue;
      auto content = co_await read_segment(i, first);
      if (!content) {
        give_up(i, content.error());
        continue;
      }
      SegmentSource source;
      source.content = std::move(*content);
      source.records = scan_segment(source.content, log_.id_, first);
      source.believed = members ? last : std::min(last, findings_[i].believed);
      source.member = members;
      sources.push_back(std::move(source));
      merged = merge_segment(sources, log_.id_, first, last);
      if (merged.damaged.empty()) co_return merged;
    }
  }
  if (sources.empty()) co_return Error(Errc::unavailable, "a segment of the metadata log cannot be read: " + reasons());
  co_return merged;
}

task<Result<void>> LogOpening::equalize_sealed(std::uint64_t first, std::uint64_t last) {
  CO_TRY(const auto merged, co_await merge_sealed(first, last));
  const std::string_view content = merged.content;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!usable(i)) continue;
    const auto& segments = findings_[i].inventory->segments;
    const auto it = segments.find(first);
    if (findings_[i].member && it != segments.end() && it->second == content.size()) continue;
    auto written = co_await on(i, [first, content](LogReplica& files) { return files.replace_segment(first, content); });
    if (!written) give_up(i, written.error());
  }
  segments_[first] = content.size();
  co_return Result<void>();
}

// After anything but a clean stop the tail is written anew also where it reads as it should: after a failed sync the kernel
// shows bytes that are not on the drive, and would never write them.
task<void> LogOpening::place_tail() {
  const bool stopped_cleanly = newest_.committed == last_;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!usable(i)) continue;
    const std::string_view content = tail_.content;
    const std::uint64_t first = tail_first_;
    if (!stopped_cleanly || !findings_[i].member || findings_[i].tail != content) {
      auto written = co_await on(i, [first, content](LogReplica& files) { return files.replace_segment(first, content); });
      if (!written) {
        give_up(i, written.error());
        continue;
      }
    }
    co_await drop_other_segments(i);
  }
}

task<void> LogOpening::drop_other_segments(std::size_t replica) {
  for (const auto& [first, size] : findings_[replica].inventory->segments) {
    if (segments_.contains(first)) continue;
    const std::uint64_t gone = first;
    auto removed = co_await on(replica, [gone](LogReplica& files) { return files.remove_segment(gone); });
    if (removed) continue;
    give_up(replica, removed.error());
    co_return;
  }
}

task<Result<void>> LogOpening::join() {
  log_.epoch_ = highest_epoch_;
  log_.branches_ = newest_.branches;
  log_.next_index_ = last_ + 1;
  // What is in the log now is on all replicas and stays.
  log_.committed_ = last_;
  log_.segments_ = segments_;
  for (const auto& [first, size] : segments_) log_.bytes_ += size;
  std::vector<DriveId> drives;
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    log_.replicas_[i].healthy = usable(i);
    if (!usable(i)) continue;
    drives.push_back(log_.replicas_[i].id);
  }
  const std::uint64_t first = tail_first_;
  auto outcomes = co_await log_.run_all([first](LogReplica& files) { return files.open_tail(first); });
  for (auto& outcome : outcomes) {
    if (outcome.result) continue;
    give_up(outcome.replica, outcome.result.error());
  }
  // Only now that everybody has everything may the newcomers count as members. An epoch is passed over where members are
  // missing: they may have agreed on it just before.
  if (drives != newest_.drives) ++log_.epoch_;
  // Every opening begins a branch: others may have taken over from these drives while none of them could write that down.
  co_await log_.write_members();
  for (std::size_t i = 0; i < findings_.size(); ++i) {
    if (!log_.replicas_[i].healthy) continue;
    const LogReplica::Inventory& inventory = *findings_[i].inventory;
    if (!inventory.others && !inventory.others_damaged) continue;
    auto cleared = co_await on(i, [](LogReplica& files) { return files.take_along(); });
    if (!cleared) log_.set_failed(i, cleared.error().message);
  }
  if (log_.healthy_count() == 0) co_return Error(Errc::unavailable, "the metadata log cannot be written: " + reasons());
  co_return Result<void>();
}

}  // namespace gabion::metadata
