// Quotas (what may be stored) and limits of rates, of tenants, their users and buckets.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/commands.h"
#include "tools/admin/unfinished.h"

namespace gabion::admin {
namespace {

constexpr std::array kQuotas = {
    LimitField{"--bytes", &doc::Limits::bytes, &doc::LimitsRequest::bytes, "maximum bytes stored, e.g. 10GiB", true},
    LimitField{"--soft-bytes", &doc::Limits::soft_bytes, &doc::LimitsRequest::soft_bytes,
               "soft limit: only warns when exceeded", true},
    LimitField{"--objects", &doc::Limits::objects, &doc::LimitsRequest::objects, "maximum objects stored", false},
    LimitField{"--soft-objects", &doc::Limits::soft_objects, &doc::LimitsRequest::soft_objects,
               "soft limit: only warns when exceeded", false},
    LimitField{"--buckets", &doc::Limits::buckets, &doc::LimitsRequest::buckets,
               "maximum buckets owned by the tenant or created by the user", false},
    LimitField{"--soft-buckets", &doc::Limits::soft_buckets, &doc::LimitsRequest::soft_buckets,
               "soft limit: only warns when exceeded", false},
};
constexpr std::array kRates = {
    LimitField{"--requests", &doc::Limits::requests_per_second, &doc::LimitsRequest::requests_per_second,
               "requests per second", false},
    LimitField{"--in", &doc::Limits::bytes_in_per_second, &doc::LimitsRequest::bytes_in_per_second,
               "upload bytes per second, e.g. 50MiB", true},
    LimitField{"--out", &doc::Limits::bytes_out_per_second, &doc::LimitsRequest::bytes_out_per_second,
               "download bytes per second", true},
};

bool has_any(const doc::Limits& item, LimitNoun noun) {
  const auto fields = limit_fields(noun);
  return std::any_of(fields.begin(), fields.end(), [&](const LimitField& field) { return (item.*field.shown).has_value(); });
}

// Whether what is stored has reached a quota. Who has all his buckets is not full: they still take objects.
std::string state_of(const doc::Limits& item) {
  if (!item.stored_bytes) return "-";
  const auto reached = [](auto stored, auto quota) { return quota && stored.value_or(0) >= *quota; };
  if (reached(item.stored_bytes, item.bytes) || reached(item.stored_objects, item.objects)) return "full";
  const bool is_soft = reached(item.stored_bytes, item.soft_bytes) || reached(item.stored_objects, item.soft_objects) ||
                       reached(item.stored_buckets, item.soft_buckets);
  return is_soft ? "soft quota reached" : "ok";
}

int show_limits(Session& session, const Reply<doc::LimitList>& reply, LimitNoun noun) {
  std::vector<std::string> columns{"OF", "NAME"};
  if (noun == LimitNoun::quota) {
    columns.insert(columns.end(), {"SIZE", "MAX SIZE", "SOFT SIZE", "OBJECTS", "MAX OBJECTS", "SOFT OBJECTS", "BUCKETS",
                                   "MAX BUCKETS", "SOFT BUCKETS", "STATE"});
  } else {
    columns.insert(columns.end(), {"REQUESTS/S", "IN/S", "OUT/S"});
  }
  Table table(std::move(columns));
  table.spare({"SOFT BUCKETS", "SOFT OBJECTS", "SOFT SIZE"});
  const auto size = [&](std::optional<std::uint64_t> bytes) { return size_text(session, {bytes}); };
  for (const doc::Limits& item : reply.value.items) {
    if (!has_any(item, noun)) continue;
    std::vector<std::string> row{doc::word_of(item.of), item.name};
    if (noun == LimitNoun::quota) {
      row.insert(row.end(), {size(item.stored_bytes), size(item.bytes), size(item.soft_bytes), count_text(item.stored_objects),
                             count_text(item.objects), count_text(item.soft_objects), count_text(item.stored_buckets),
                             count_text(item.buckets), count_text(item.soft_buckets), state_of(item)});
    } else {
      row.insert(row.end(),
                 {count_text(item.requests_per_second), size(item.bytes_in_per_second), size(item.bytes_out_per_second)});
    }
    table.add(std::move(row));
  }
  const int shown = session.show_table(reply, [&table](const boost::json::object&) { return table; });
  if (noun == LimitNoun::quota) note_unfinished_in(session, reply.value.items);
  return shown;
}

doc::LimitsRequest limits_request(const LimitWish& wish) {
  doc::LimitsRequest request;
  request.user = doc::text_if_set(wish.user);
  request.bucket = doc::text_if_set(wish.bucket);
  request.default_for = doc::enumerator_named<doc::Newcomers>(wish.default_for);
  return request;
}

}  // namespace

std::span<const LimitField> limit_fields(LimitNoun noun) {
  if (noun == LimitNoun::quota) return kQuotas;
  return kRates;
}

int limit_list(Session& session, LimitNoun noun, const std::string& tenant) {
  return show_limits(session, call(session, doc::kListLimits, {tenant}), noun);
}

int limit_show(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  Answer answer = answer_to(session, doc::kListLimits, {tenant});
  if (answer.exit != Exit::ok) return session.fail(answer);
  const auto named = !wish.user.empty() ? doc::Limited::user : !wish.bucket.empty() ? doc::Limited::bucket : doc::Limited::tenant;
  const auto of = doc::enumerator_named<doc::Limited>("new-" + wish.default_for).value_or(named);
  const std::string& name = !wish.user.empty() ? wish.user : !wish.bucket.empty() ? wish.bucket : tenant;
  boost::json::array chosen;
  for (const auto& entry : list_of(answer.body, "items")) {
    const auto item = read_leniently<doc::Limits>(entry.get_object());
    if (item.of == of && equals_ignoring_case(item.name, name) && has_any(item, noun)) chosen.push_back(entry);
  }
  if (chosen.empty()) return session.fail(Exit::not_found, fmt::format("{} {} has none", doc::word_of(of), name));
  answer.body["items"] = std::move(chosen);
  return show_limits(session, std::move(answer), noun);
}

int limit_set(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  doc::LimitsRequest request = limits_request(wish);
  for (const LimitField& field : limit_fields(noun)) {
    const auto given = wish.values.find(field.option);
    if (given == wish.values.end() || given->second.empty()) continue;
    const std::string word = to_lower(strip(given->second));
    if (word == "none" || word == "unlimited" || word == "off") {
      request.*field.wanted = doc::Nullable<std::uint64_t>();
      continue;
    }
    const std::string_view amount = std::string_view(word).substr(0, word.size() - (word.ends_with("/s") ? 2 : 0));
    const auto number = field.is_size ? parse_size(amount) : parse_count(amount);
    if (!number || (noun == LimitNoun::quota && amount != word)) {
      const char* const expected = field.is_size ? "a size such as 50MiB or 1.5TB" : "a number such as 500 or 1M";
      return session.fail(Exit::usage, fmt::format("{} {}: expected {}, or none", field.option, given->second, expected));
    }
    request.*field.wanted = doc::Nullable<std::uint64_t>{*number};
  }
  return show_limits(session, call(session, doc::kSetLimits, {tenant}, request), noun);
}

int limit_remove(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  doc::LimitsRequest request = limits_request(wish);
  for (const LimitField& field : limit_fields(noun)) request.*field.wanted = doc::Nullable<std::uint64_t>();
  return show_limits(session, call(session, doc::kSetLimits, {tenant}, request), noun);
}

}  // namespace gabion::admin
