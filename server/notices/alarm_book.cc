#include "server/notices/alarm_book.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>

#include "server/admin/health/cluster_health.h"
#include "server/admin/health/domains.h"
#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

constexpr WallMicros kAlarmDay = 86'400'000'000;
constexpr int kSelfHealingFactor = 20, kAlarmItemsMax = 30;
constexpr int kNodeSettlingFactor = 2;  // delays that a message waits at most for further nodes
constexpr std::uint32_t kRelapsesMax = 3;
constexpr std::size_t kAlarmTextMax = 600;

// Also true if the clock was set back by that much.
bool is_day_apart(WallMicros a, WallMicros b) { return std::max(a, b) - std::min(a, b) >= kAlarmDay; }

std::string alarm_key(const Problem& problem) { return fmt::format("{} {}", problem.code.first_stage(), problem.subject); }

std::string node_alarm_key(const NodeView& node) { return "NODE_DOWN " + to_string(node.id); }
bool is_node_alarm(std::string_view key) { return key.starts_with("NODE_"); }

bool is_observable(const Observation& seen, const std::string& key) {
  return !seen.unknown_subjects.contains(key.substr(key.find(' ') + 1)) &&
         std::ranges::none_of(seen.unknown, [&key](const auto& prefix) { return key.starts_with(prefix); });
}

// A stored key may end at the first space of its subject. Only the stored text tells which subject it means.
void complete_cut_keys(AlarmBook::Alarms& reported, const std::vector<Problem>& problems) {
  for (const Problem& problem : problems) {
    if (problem.subject.find(' ') == std::string::npos) continue;
    const std::string key = alarm_key(problem);
    for (Alarm& alarm : reported) {
      const bool is_named = alarm.message().find(problem.subject + " ") != std::string::npos;
      if (is_named && key.starts_with(alarm.key() + " ")) alarm.set_key(key);
    }
  }
}

// The present problems with one key.
struct Extent {
  bool is_error = false, heals = true;
  std::uint32_t count = 0;
  std::string code, message;
};

std::map<std::string, Extent> extents_of(const std::vector<Problem>& problems) {
  std::map<std::string, Extent> out;
  for (const Problem& problem : problems) {
    if (problem.code == "DOMAIN_DOWN") continue;
    Extent& extent = out[alarm_key(problem)];
    extent.is_error |= problem.severity == Health::error;
    extent.heals &= !needs_person(problem);
    const std::uint32_t stage = problem.code.is_worse() ? 2 : 1;
    if (extent.count < stage) {
      extent.code = problem.code.name();
      extent.message = problem.message.substr(0, kAlarmTextMax);
    }
    extent.count = problem.subject.empty() ? extent.count + 1 : std::max(extent.count, stage);
  }
  return out;
}

void note_extent(Alarm& alarm, const Extent& extent) {
  alarm.set_code(extent.code);
  alarm.set_is_error(extent.is_error);
  alarm.set_count(extent.count);
  alarm.set_message(extent.message);
}

AlarmMessage::State note_worse(Alarm& alarm, const Extent& extent, WallMicros wall) {
  const AlarmMessage::State state = alarm.count() == 0 ? AlarmMessage::BEGAN : AlarmMessage::WORSE;
  if (alarm.improved_us() != 0) {
    alarm.set_relapses(is_day_apart(alarm.improved_us(), wall) ? 0 : std::min(alarm.relapses() + 1, kRelapsesMax));
  }
  alarm.clear_improved_us();
  alarm.set_reported_us(wall);
  note_extent(alarm, extent);
  return state;
}

// The code is a text, as a later release may have stored it.
AlarmMessage::Item& add_item(AlarmMessage& out, AlarmMessage::State state, std::string_view code, bool is_error,
                             const std::string& message) {
  AlarmMessage::Item& item = *out.add_items();
  item.set_state(state);
  item.set_code(std::string(code));
  item.set_is_error(is_error);
  item.set_message(message.substr(0, kAlarmTextMax));
  return item;
}

void note_better(Alarm& alarm, const Extent& extent, WallMicros wall) {
  alarm.set_improved_us(wall);
  note_extent(alarm, extent);
}

using AlarmNews = std::map<std::string, AlarmMessage::State>;  // by key

// A domain that is down has the news of its nodes. It has returned if the alarms of all of them end now.
void add_domain_news(AlarmMessage& out, const Observation& seen, AlarmNews& news) {
  for (const WholeDomain& domain : whole_domains(seen.nodes, is_off)) {
    AlarmMessage::State state = AlarmMessage::OPEN;
    for (const NodeView* node : domain.nodes) {
      if (const auto found = news.find(node_alarm_key(*node)); found != news.end()) state = std::min(state, found->second);
    }
    news["DOMAIN_DOWN " + domain.name] = state;
  }
  const auto has_returned = [&news](const NodeView& node) {
    const auto found = news.find(node_alarm_key(node));
    return found != news.end() && found->second == AlarmMessage::ENDED;
  };
  for (const WholeDomain& domain : whole_domains(seen.nodes, has_returned)) {
    add_item(out, AlarmMessage::ENDED, "DOMAIN_DOWN", false, fmt::format("{} is up again: {}", domain.name, domain.addresses()));
  }
}

void add_present_problems(AlarmMessage& out, const Observation& seen, const AlarmNews& news) {
  for (const Problem& problem : seen.problems) {
    const auto found = news.find(alarm_key(problem));
    const AlarmMessage::State state = found == news.end() ? AlarmMessage::OPEN : found->second;
    add_item(out, state, problem.code.name(), problem.severity == Health::error, problem.message)
        .set_action(problem.action.substr(0, kAlarmTextMax));
  }
  const auto order = [](const AlarmMessage::Item* item) {
    const bool is_about_delivery = item->code().ends_with("_FAILING") && !item->code().starts_with("BACKUP_");
    return std::tuple(std::max(item->state(), AlarmMessage::REMINDER), item->code() != "DOMAIN_DOWN", !item->is_error(),
                      is_about_delivery);
  };
  auto& items = *out.mutable_items();
  std::ranges::stable_sort(items.pointer_begin(), items.pointer_end(), {}, order);
  if (items.size() > kAlarmItemsMax) items.DeleteSubrange(kAlarmItemsMax, items.size() - kAlarmItemsMax);
  out.set_data_at_risk(seen.data_at_risk);
  out.set_safety(seen.safety);
}

// What is left out neither begins nor ends.
template <class Predicate>
void leave_out_problems(Observation& seen, Predicate is_explained) {
  std::erase_if(seen.problems, [&](const Problem& problem) {
    if (!is_explained(problem)) return false;
    seen.unknown.emplace_back(problem.code.name());
    return true;
  });
}

void leave_out_effects_of_outages(const ClusterView& view, Observation& seen) {
  const auto is_planned = [](const NodeView& node) { return node.maintenance_until != 0; };
  const auto is_unplanned = [&](const NodeView& node) { return !node.up && !node.out && !is_planned(node); };
  if (std::ranges::any_of(view.nodes, is_planned) && std::ranges::none_of(view.nodes, is_unplanned)) {
    leave_out_problems(seen, [](const Problem& problem) { return problem.code == "NODE_DOWN" || !needs_person(problem); });
  }
  const auto is_absent = [](const NodeView& node) { return !node.up || node.out; };
  if (std::ranges::any_of(view.nodes, is_absent) && std::ranges::none_of(view.nodes, &NodeView::metadata_failed)) {
    leave_out_problems(seen, [](const Problem& problem) { return problem.code == "METADATA_DEGRADED"; });
  }
  if (std::ranges::any_of(view.nodes, &NodeView::awaited)) seen.unknown.emplace_back("PROTECTION_BELOW_RULE");
  if (std::ranges::none_of(view.nodes, is_off)) return;
  seen.unknown.emplace_back("CERTIFICATE_");
  leave_out_problems(seen, [](const Problem& problem) {
    return !needs_person(problem) && (problem.code == "REPAIR_WAITING" || problem.code == "DATA_POORLY_SPREAD");
  });
  for (const DriveView& drive : view.drives) {
    const auto node = std::ranges::find(view.nodes, drive.node, &NodeView::id);
    if (node != view.nodes.end() && is_off(*node)) seen.unknown_subjects.insert(drive.name);
  }
}

}  // namespace

Observation observe_health(const ClusterView& view) {
  Observation out{problems(view)};
  const auto has = [&out](std::string_view prefix) {
    return std::ranges::any_of(out.problems,
                               [prefix](const Problem& problem) { return problem.code.name().starts_with(prefix); });
  };
  const Redundancy redundancy = redundancy_of(view);
  const bool is_known = redundancy.unknown.empty();
  // One drive never has redundancy, which is no news.
  const bool is_bare = is_known && redundancy.overall().drives < 1;
  const bool has_lost =
      std::ranges::any_of(std::array{"DRIVE_DOWN", "DRIVE_OUT", "DRIVE_INCOMPLETE", "NODE_", "METADATA_COPY_"}, has);
  out.data_at_risk = !nothing_unreadable(redundancy) || has("OBJECTS_LOST") || (is_bare && has_lost);
  out.safety = out.data_at_risk ? "Data is at risk: "
               : is_bare        ? "Stored data is intact, but "
               : is_known       ? "Stored data is safe for now: "
                                : "The risk to data is ";
  out.safety += redundancy_text(view, redundancy) + (has("BACKUP_") ? ". The backup may not protect it." : ".");

  out.nodes = view.nodes;
  if (has("STATUS_INCOMPLETE")) out.unknown.emplace_back("");
  leave_out_effects_of_outages(view, out);
  return out;
}

std::vector<std::string> AlarmBook::due_keys(Duration delay, TimePoint now) const {
  std::optional<Duration> overdue;
  bool are_nodes_changing = false, has_node_returned = false;
  for (const auto& [key, trend] : trends_) {
    if (trend.delays == 0) continue;
    const Duration late = now - trend.since - delay * trend.delays;
    if (late >= Duration::zero()) overdue = std::max(overdue.value_or(late), late);
    if (!is_node_alarm(key)) continue;
    are_nodes_changing |= now - trend.since < delay;
    has_node_returned |= !trend.is_worse && late >= Duration::zero();
  }
  if (!overdue || (are_nodes_changing && *overdue < delay * kNodeSettlingFactor)) return {};
  // Problems with one cause begin and end within moments of each other, and belong in one message.
  std::vector<std::string> out;
  for (const auto& [key, trend] : trends_) {
    if (trend.delays == 0) continue;
    const bool may_join = trend.delays == 1 || (has_node_returned && is_node_alarm(key) && !trend.is_worse);
    if (now - trend.since >= (may_join ? delay / 2 : delay * trend.delays)) out.push_back(key);
  }
  return out;
}

AlarmMessage AlarmBook::update(Alarms& reported, const Observation& seen, Duration delay, TimePoint now, WallMicros wall) {
  complete_cut_keys(reported, seen.problems);
  std::map<std::string, Extent> extents = extents_of(seen.problems);
  std::map<std::string, Alarm> alarms;
  for (const Alarm& alarm : reported) {
    alarms[alarm.key()] = alarm;
    extents.try_emplace(alarm.key());
  }
  for (const auto& [key, trend] : trends_) extents.try_emplace(key);
  const Duration step = now - std::exchange(updated_, now);
  AlarmNews news;
  const auto before = std::exchange(trends_, {});
  for (const auto& [key, extent] : extents) {
    Alarm& alarm = alarms[key];
    alarm.set_key(key);
    if (alarm.is_error() && extent.is_error && is_day_apart(alarm.reported_us(), wall)) {
      alarm.set_reported_us(wall);
      news[key] = AlarmMessage::REMINDER;
    }
    const bool is_worse = extent.count > alarm.count() || (extent.is_error && !alarm.is_error());
    const auto trend = before.find(key);
    if (!is_worse && (!is_observable(seen, key) || (extent.count == alarm.count() && extent.is_error == alarm.is_error()))) {
      // The time runs backwards, so that a problem that is there more often than not is reported.
      if (trend != before.end() && trend->second.is_worse && trend->second.since + 2 * step < now)
        trends_[key] = {true, trend->second.since + 2 * step};
      continue;
    }
    const TimePoint since = trend != before.end() && trend->second.is_worse == is_worse ? trend->second.since : now;
    trends_[key] = {is_worse, since, !is_worse ? 1 << (2 * alarm.relapses()) : extent.heals ? kSelfHealingFactor : 1};
  }
  // An improvement that is not an end makes no message, so nothing joins it.
  std::erase_if(trends_, [&](const auto& entry) {
    const auto& [key, trend] = entry;
    if (trend.is_worse || extents[key].count == 0 || now - trend.since < delay * trend.delays) return false;
    note_better(alarms[key], extents[key], wall);
    return true;
  });
  AlarmMessage out;
  for (const std::string& key : due_keys(delay, now)) {
    Alarm& alarm = alarms[key];
    if (trends_.extract(key).mapped().is_worse) {
      news[key] = note_worse(alarm, extents[key], wall);
      continue;
    }
    if (extents[key].count == 0) {
      news[key] = AlarmMessage::ENDED;
      // A refusal also ends when its letter is given up.
      const char* const caveat = alarm.code() == "MAIL_REFUSED" ? ". Unless you have sent it again, it has not arrived" : "";
      add_item(out, AlarmMessage::ENDED, alarm.code(), alarm.is_error(), "it was: " + alarm.message() + caveat);
    }
    note_better(alarm, extents[key], wall);
  }
  if (!news.empty()) {
    add_domain_news(out, seen, news);
    add_present_problems(out, seen, news);
    out.set_time_us(wall);
  }
  reported.Clear();
  for (auto& [key, alarm] : alarms) {
    if (alarm.count() != 0 || (alarm.improved_us() != 0 && !is_day_apart(alarm.improved_us(), wall)))
      *reported.Add() = std::move(alarm);
  }
  return out;
}

}  // namespace gabion::serve
