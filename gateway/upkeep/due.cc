#include "gateway/upkeep/due.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/storage_classes.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::uint64_t kMovedMin = 128 * KiB;

bool has_tag(const Subject& subject, const Tag& wanted) {
  return std::any_of(subject.tags->begin(), subject.tags->end(), [&](const metadata::Pair& tag) {
    return tag.name() == wanted.key() && tag.value() == wanted.value();
  });
}

// Only a static link records the size of its content. A dynamic one matches no size filter, nor does a static one to it,
// which records 0.
bool has_wanted_size(const Filter& filter, const Subject& subject) {
  if (!filter.has_larger_than() && !filter.has_smaller_than()) return true;
  if (subject.link != nullptr && (subject.link->etag().empty() || subject.link->size() == 0)) return false;
  const std::uint64_t size = subject.link != nullptr ? subject.link->size() : subject.size;
  return (!filter.has_larger_than() || size > filter.larger_than()) &&
         (!filter.has_smaller_than() || size < filter.smaller_than());
}

// A delete marker has neither tags nor a size.
bool wants(const Filter& filter, const Subject& subject) {
  if (!subject.key.starts_with(filter.prefix())) return false;
  const bool of_content = filter.tags_size() != 0 || filter.has_larger_than() || filter.has_smaller_than();
  if (subject.delete_marker) return !of_content;
  if (!has_wanted_size(filter, subject)) return false;
  return subject.tags == nullptr ||
         std::all_of(filter.tags().begin(), filter.tags().end(), [&](const Tag& tag) { return has_tag(subject, tag); });
}

// By age or date alone.
std::optional<WallMicros> expiry_by(const Rule& rule, WallMicros modified, WallMicros day) {
  if (rule.has_expire_date_us()) return rule.expire_date_us();
  if (rule.expire_days() != 0) return midnight_after(modified, rule.expire_days(), day);
  return std::nullopt;
}

bool expires_key(const Rule& rule, CurrentVersion current, WallMicros now, WallMicros day) {
  const std::uint32_t days = current.delete_marker ? rule.marker_days() : rule.expire_all_versions() ? rule.expire_days() : 0;
  return days != 0 && now >= midnight_after(current.modified, days, day);
}

// `is_counted`: an earlier rule has a count for this version. As in MinIO, a count without days then does not apply.
Action action_by(const Rule& rule, const Subject& subject, bool is_counted, WallMicros now, WallMicros day) {
  if (subject.superseded != 0) {
    if (subject.current && expires_key(rule, *subject.current, now, day)) return Action::remove;
    const bool is_old = rule.noncurrent_days() != 0 ? now >= midnight_after(subject.superseded, rule.noncurrent_days(), day)
                                                    : rule.keep_noncurrent() != 0 && !is_counted;
    return is_old && subject.newer_noncurrent >= rule.keep_noncurrent() ? Action::remove : Action::none;
  }
  // The current version goes last, so that no older one takes its place.
  if (expires_key(rule, {subject.modified, subject.delete_marker}, now, day)) {
    return subject.alone ? Action::remove : Action::none;
  }
  const auto expiry = expiry_by(rule, subject.modified, day);
  const bool expired = expiry && now >= *expiry;
  if (!subject.delete_marker) return expired ? Action::expire : Action::none;
  if (subject.is_folder && now < midnight_after(subject.modified, rule.noncurrent_days(), day)) return Action::none;
  return subject.alone && (expired || rule.expire_lone_marker()) ? Action::remove : Action::none;
}

// The last version of each hour stays, after 14 days that of each day, and after 90 days that of each week.
bool is_thinned(const Rules& rules, const Subject& subject, WallMicros now, WallMicros day) {
  if (!rules.has_min_history_days() || subject.superseded == 0 || subject.delete_marker || subject.is_below_marker) return false;
  const WallMicros days = (now - std::min(now, subject.superseded)) / day;
  if (days < std::max(rules.min_history_days(), 1U)) return false;
  const WallMicros period = days < 14 ? day / 24 : days < 90 ? day : 7 * day;
  return (subject.written != 0 ? subject.written : subject.modified) / period == subject.superseded / period;
}

bool is_due(const Transition& transition, const Subject& subject, WallMicros now, WallMicros day) {
  if (transition.has_date_us()) return now >= transition.date_us();
  const WallMicros since = subject.superseded == 0 ? subject.modified : subject.superseded;
  return subject.newer_noncurrent >= transition.keep_noncurrent() && now >= midnight_after(since, transition.days(), day);
}

void take_earlier(std::optional<Deadline>& known, WallMicros at, const Rule& rule) {
  if (!known || at < known->at) known = Deadline{at, rule.id()};
}

}  // namespace

WallMicros midnight_after(WallMicros from, std::uint32_t days, WallMicros day) {
  const WallMicros latest = UINT64_MAX / day - 1;
  return std::min(from / day + days + 1, latest) * day;
}

Action action_due(const Rules& rules, const Subject& subject, WallMicros now, WallMicros day) {
  bool is_counted = false;
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled() || !wants(rule.filter(), subject)) continue;
    if (const Action action = action_by(rule, subject, is_counted, now, day); action != Action::none) return action;
    is_counted = is_counted || (rule.keep_noncurrent() != 0 && (subject.tags != nullptr || rule.filter().tags().empty()));
  }
  return is_thinned(rules, subject, now, day) ? Action::remove : Action::none;
}

std::string_view class_due(const Rules& rules, const Subject& subject, WallMicros now, WallMicros day) {
  std::string_view out;
  if (subject.delete_marker) return out;
  std::size_t rank = class_rank(subject.storage_class);
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled() || !wants(rule.filter(), subject)) continue;
    const bool says_size = rule.filter().has_larger_than() || rule.filter().has_smaller_than();
    if (subject.size < kMovedMin && !says_size) continue;
    for (const Transition& transition : subject.superseded == 0 ? rule.transitions() : rule.noncurrent_transitions()) {
      const std::size_t wanted = class_rank(transition.storage_class());
      if (wanted <= rank || wanted == kStorageClasses.size() || !is_due(transition, subject, now, day)) continue;
      rank = wanted;
      out = kStorageClasses[wanted];
    }
  }
  return out;
}

std::optional<Deadline> expiry_of(const Rules& rules, const Subject& subject, WallMicros day) {
  std::optional<Deadline> first;
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled() || !wants(rule.filter(), subject)) continue;
    if (const auto expiry = expiry_by(rule, subject.modified, day)) take_earlier(first, *expiry, rule);
  }
  return first;
}

std::optional<Deadline> abortion_of(const Rules& rules, std::string_view key, WallMicros initiated, WallMicros day) {
  std::optional<Deadline> first;
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled() || !is_about_uploads(rule) || !key.starts_with(rule.filter().prefix())) continue;
    take_earlier(first, midnight_after(initiated, rule.abort_days(), day), rule);
  }
  return first;
}

std::optional<std::string> common_prefix(const Rules& rules, bool (*concerned)(const Rule&)) {
  std::optional<std::string> common;
  for (const Rule& rule : rules.rules()) {
    if (!rule.enabled() || !concerned(rule)) continue;
    const std::string& prefix = rule.filter().prefix();
    if (!common) common = prefix;
    const auto differs = std::mismatch(common->begin(), common->end(), prefix.begin(), prefix.end());
    common->erase(differs.first, common->end());
  }
  return common;
}

bool is_about_versions(const Rule& rule) {
  return rule.expire_days() != 0 || rule.has_expire_date_us() || rule.expire_lone_marker() || rule.noncurrent_days() != 0 ||
         rule.keep_noncurrent() != 0 || rule.marker_days() != 0;
}

bool is_about_uploads(const Rule& rule) { return rule.abort_days() != 0; }

bool is_about_classes(const Rule& rule) { return rule.transitions_size() != 0 || rule.noncurrent_transitions_size() != 0; }

}  // namespace gabion::gateway::upkeep
