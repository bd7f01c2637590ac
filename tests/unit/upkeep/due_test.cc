// When lifecycle rules are due, by tables of dates: nothing here has a clock.
#include <catch2/catch_test_macros.hpp>

#include "common/text.h"
#include "gateway/upkeep/due.h"

namespace gabion::test {
namespace {

using namespace gateway::upkeep;  // NOLINT: the subject of every line here

WallMicros at(std::string_view date) { return *parse_iso_date(date); }

Rules rules(std::initializer_list<Rule> all) {
  Rules out;
  for (const Rule& rule : all) *out.add_rules() = rule;
  return out;
}

Rule rule(std::string id = "r") {
  Rule out;
  out.set_id(std::move(id));
  out.set_enabled(true);
  return out;
}
Rule expire_after(std::uint32_t days, std::string id = "r") {
  Rule out = rule(std::move(id));
  out.set_expire_days(days);
  return out;
}

Subject current(WallMicros modified) {
  Subject out;
  out.key = "logs/a";
  out.size = 100;
  out.modified = modified;
  return out;
}
Subject noncurrent(WallMicros superseded, std::size_t newer = 0) {
  Subject out = current(at("2026-01-01T00:00:00Z"));
  out.superseded = superseded;
  out.newer_noncurrent = newer;
  return out;
}

}  // namespace

TEST_CASE("days count from the midnight that follows") {
  struct Case {
    const char* from;
    std::uint32_t days;
    const char* midnight;
  };
  constexpr Case kCases[] = {
      {"2026-01-15T10:30:00Z", 3, "2026-01-19T00:00:00Z"},  // the example of AWS's documentation
      {"2026-01-15T23:59:59Z", 1, "2026-01-17T00:00:00Z"},
      {"2026-01-15T00:00:00Z", 1, "2026-01-17T00:00:00Z"},
      {"2024-02-28T12:00:00Z", 1, "2024-03-01T00:00:00Z"},
      {"2026-12-31T12:00:00Z", 365, "2028-01-01T00:00:00Z"},
  };
  for (const Case& c : kCases) {
    INFO(c.from << " and " << c.days << " days");
    CHECK(iso_date(midnight_after(at(c.from), c.days, kDay)) == iso_date(at(c.midnight)));
  }
  // Days of two seconds, as trials have them.
  CHECK(midnight_after(5'000'000, 1, 2'000'000) == 8'000'000);
  // Later than any date there is.
  CHECK(midnight_after(at("2026-01-15T10:30:00Z"), INT32_MAX, kDay) > at("2026-01-15T10:30:00Z"));
}

TEST_CASE("a current version expires after its days or on a date, and not a moment earlier") {
  const Subject object = current(at("2026-03-01T08:00:00Z"));
  const Rules days = rules({expire_after(2)});
  CHECK(action_due(days, object, at("2026-03-03T23:59:59Z"), kDay) == Action::none);
  CHECK(action_due(days, object, at("2026-03-04T00:00:00Z"), kDay) == Action::expire);
  Rule date = rule();
  date.set_expire_date_us(at("2026-06-01T00:00:00Z"));
  CHECK(action_due(rules({date}), object, at("2026-05-31T23:59:59Z"), kDay) == Action::none);
  CHECK(action_due(rules({date}), object, at("2026-06-01T00:00:00Z"), kDay) == Action::expire);
  // Also what is written later.
  CHECK(action_due(rules({date}), current(at("2026-07-01T08:00:00Z")), at("2026-07-01T09:00:00Z"), kDay) == Action::expire);
  Rule disabled = expire_after(2);
  disabled.set_enabled(false);
  CHECK(action_due(rules({disabled}), object, at("2027-03-04T00:00:00Z"), kDay) == Action::none);
  CHECK(action_due(rules({rule()}), object, at("2027-03-04T00:00:00Z"), kDay) == Action::none);
}

TEST_CASE("a filter wants all that it names") {
  const WallMicros late = at("2027-01-01T00:00:00Z");
  google::protobuf::RepeatedPtrField<metadata::Pair> tags;
  const auto add = [&](const char* name, const char* value) {
    tags.Add()->set_name(name);
    tags.rbegin()->set_value(value);
  };
  add("class", "debug");
  add("team", "web");
  Subject object = current(at("2026-03-01T08:00:00Z"));
  object.tags = &tags;
  const auto is_due = [&](const std::function<void(Filter&)>& set) {
    Rule wanted = expire_after(1);
    set(*wanted.mutable_filter());
    return action_due(rules({wanted}), object, late, kDay) == Action::expire;
  };
  const auto tag = [](Filter& filter, const char* key, const char* value) {
    filter.add_tags()->set_key(key);
    filter.mutable_tags()->rbegin()->set_value(value);
  };
  CHECK(is_due([](Filter&) {}));
  CHECK(is_due([](Filter& filter) { filter.set_prefix("logs/"); }));
  CHECK_FALSE(is_due([](Filter& filter) { filter.set_prefix("log/"); }));
  CHECK(is_due([&](Filter& filter) { tag(filter, "team", "web"); }));
  CHECK_FALSE(is_due([&](Filter& filter) { tag(filter, "team", "Web"); }));
  CHECK_FALSE(is_due([&](Filter& filter) { tag(filter, "web", "team"); }));
  CHECK(is_due([&](Filter& filter) { tag(filter, "team", "web"), tag(filter, "class", "debug"); }));
  CHECK_FALSE(is_due([&](Filter& filter) { tag(filter, "team", "web"), tag(filter, "class", "error"); }));
  CHECK(is_due([](Filter& filter) { filter.set_larger_than(99); }));
  CHECK_FALSE(is_due([](Filter& filter) { filter.set_larger_than(100); }));
  CHECK(is_due([](Filter& filter) { filter.set_smaller_than(101); }));
  CHECK_FALSE(is_due([](Filter& filter) { filter.set_smaller_than(100); }));
  // A listing does not tell tags: the rule may want the object, which is looked at again.
  object.tags = nullptr;
  CHECK(is_due([&](Filter& filter) { tag(filter, "team", "db"); }));
}

TEST_CASE("noncurrent versions go by when they were replaced, and the newest of them may stay") {
  Rule wanted = rule();
  wanted.set_noncurrent_days(3);
  const WallMicros replaced = at("2026-03-01T08:00:00Z");
  CHECK(action_due(rules({wanted}), noncurrent(replaced), at("2026-03-04T23:59:59Z"), kDay) == Action::none);
  CHECK(action_due(rules({wanted}), noncurrent(replaced), at("2026-03-05T00:00:00Z"), kDay) == Action::remove);
  CHECK(action_due(rules({wanted}), current(replaced), at("2027-03-05T00:00:00Z"), kDay) == Action::none);
  wanted.set_keep_noncurrent(2);
  for (std::size_t newer = 0; newer < 5; ++newer) {
    INFO(newer << " newer ones");
    const Action action = action_due(rules({wanted}), noncurrent(replaced, newer), at("2026-03-05T00:00:00Z"), kDay);
    CHECK(action == (newer < 2 ? Action::none : Action::remove));
  }
  // A rule for current versions says nothing of the others.
  CHECK(action_due(rules({expire_after(1)}), noncurrent(replaced), at("2027-03-05T00:00:00Z"), kDay) == Action::none);
}

TEST_CASE("a delete marker goes when it hides nothing any more") {
  Subject marker = current(at("2026-03-01T08:00:00Z"));
  marker.delete_marker = true;
  marker.size = 0;
  Rule lone = rule();
  lone.set_expire_lone_marker(true);
  const WallMicros soon = at("2026-03-01T09:00:00Z"), later = at("2026-03-04T00:00:00Z");
  CHECK(action_due(rules({lone}), marker, soon, kDay) == Action::none);
  CHECK(action_due(rules({expire_after(2)}), marker, later, kDay) == Action::none);
  marker.alone = true;
  CHECK(action_due(rules({lone}), marker, soon, kDay) == Action::remove);
  // Also by age, as AWS has it.
  CHECK(action_due(rules({expire_after(2)}), marker, soon, kDay) == Action::none);
  CHECK(action_due(rules({expire_after(2)}), marker, later, kDay) == Action::remove);
  Rule small = expire_after(2);
  small.mutable_filter()->set_smaller_than(1000);
  CHECK(action_due(rules({small}), marker, later, kDay) == Action::none);
  lone.set_expire_lone_marker(false);
  CHECK(action_due(rules({lone}), marker, later, kDay) == Action::none);
}

TEST_CASE("of several rules the first deadline counts") {
  const Rules all = rules({expire_after(30, "late"), expire_after(10, "early"), expire_after(20, "middle")});
  const auto expiry = expiry_of(all, current(at("2026-03-01T08:00:00Z")), kDay);
  REQUIRE(expiry);
  CHECK(expiry->rule == "early");
  CHECK(expiry->at == at("2026-03-12T00:00:00Z"));
  CHECK_FALSE(expiry_of(rules({rule()}), current(0), kDay));

  Rule uploads = rule("uploads");
  uploads.set_abort_days(7);
  uploads.mutable_filter()->set_prefix("logs/");
  const auto abortion = abortion_of(rules({expire_after(1), uploads}), "logs/a", at("2026-03-01T08:00:00Z"), kDay);
  REQUIRE(abortion);
  CHECK(abortion->rule == "uploads");
  CHECK(abortion->at == at("2026-03-09T00:00:00Z"));
  CHECK_FALSE(abortion_of(rules({expire_after(1), uploads}), "photos/a", at("2026-03-01T08:00:00Z"), kDay));
}

TEST_CASE("a walk goes through no more keys than the rules are about") {
  const auto about = [](const char* prefix) {
    Rule out = expire_after(1);
    out.mutable_filter()->set_prefix(prefix);
    return out;
  };
  CHECK(common_prefix(rules({about("logs/web/"), about("logs/db/")}), is_about_versions) == "logs/");
  CHECK(common_prefix(rules({about("logs/"), about("")}), is_about_versions) == "");
  CHECK(common_prefix(rules({about("a"), about("ab")}), is_about_versions) == "a");
  CHECK_FALSE(common_prefix(rules({about("a")}), is_about_uploads));
  Rule disabled = about("b");
  disabled.set_enabled(false);
  CHECK(common_prefix(rules({about("a"), disabled}), is_about_versions) == "a");
}

TEST_CASE("versions move to the class that is read least often of those that are due, and never back") {
  Rule moves = rule();
  for (const auto& [days, name] : {std::pair(30u, "STANDARD_IA"), std::pair(90u, "GLACIER_IR")}) {
    Transition& transition = *moves.add_transitions();
    transition.set_days(days);
    transition.set_storage_class(name);
  }
  Transition& old = *moves.add_noncurrent_transitions();
  old.set_days(1);
  old.set_keep_noncurrent(1);
  old.set_storage_class("ONEZONE_IA");
  Subject subject = current(at("2026-01-01T10:00:00Z"));
  subject.size = 1 << 20;
  const auto due = [&](std::string_view date) { return class_due(rules({moves}), subject, at(date), kDay); };
  CHECK(due("2026-01-31T23:59:59Z").empty());
  CHECK(due("2026-02-01T00:00:00Z") == "STANDARD_IA");
  CHECK(due("2027-01-01T00:00:00Z") == "GLACIER_IR");
  subject.storage_class = "INTELLIGENT_TIERING";
  CHECK(due("2026-02-01T00:00:00Z").empty());
  CHECK(due("2027-01-01T00:00:00Z") == "GLACIER_IR");
  subject.superseded = at("2026-01-02T10:00:00Z");
  CHECK(due("2027-01-01T00:00:00Z").empty());  // the newest of the old ones
  subject.newer_noncurrent = 1;
  CHECK(due("2026-01-03T23:59:59Z").empty());
  CHECK(due("2026-01-04T00:00:00Z") == "ONEZONE_IA");
  subject.delete_marker = true;
  CHECK(due("2027-01-01T00:00:00Z").empty());
}

TEST_CASE("small objects move only where the rule speaks of sizes") {
  Rule moves = rule();
  Transition& transition = *moves.add_transitions();
  transition.set_date_us(at("2026-02-01T00:00:00Z"));
  transition.set_storage_class("STANDARD_IA");
  Subject subject = current(at("2026-01-01T10:00:00Z"));
  const auto due = [&] { return class_due(rules({moves}), subject, at("2026-02-01T00:00:00Z"), kDay); };
  subject.size = 128 * 1024 - 1;
  CHECK(due().empty());
  subject.size = 128 * 1024;
  CHECK(due() == "STANDARD_IA");
  subject.size = 10;
  moves.mutable_filter()->set_larger_than(0);
  CHECK(due() == "STANDARD_IA");
}

}  // namespace gabion::test
