// Quotas (what may be stored) and limits of rates, of tenants, their users and buckets.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/encoding.h"
#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

constexpr std::array kQuotas = {
    LimitField{"--bytes", "bytes", "maximum bytes stored, e.g. 10GiB", true},
    LimitField{"--soft-bytes", "softBytes", "soft limit: only warns when exceeded", true},
    LimitField{"--objects", "objects", "maximum objects stored", false},
    LimitField{"--soft-objects", "softObjects", "soft limit: only warns when exceeded", false},
    LimitField{"--buckets", "buckets", "maximum buckets owned by the tenant or created by the user", false},
    LimitField{"--soft-buckets", "softBuckets", "soft limit: only warns when exceeded", false},
};
constexpr std::array kRates = {
    LimitField{"--requests", "requestsPerSecond", "requests per second", false},
    LimitField{"--in", "bytesInPerSecond", "upload bytes per second, e.g. 50MiB", true},
    LimitField{"--out", "bytesOutPerSecond", "download bytes per second", true},
};

std::string limits_path(const std::string& tenant) {
  return fmt::format("tenants/{}/limits", percent_encode(tenant, Slash::encode));
}

bool has_any(const boost::json::object& item, LimitNoun noun) {
  const auto fields = limit_fields(noun);
  return std::any_of(fields.begin(), fields.end(), [&](const LimitField& field) { return item.contains(field.name); });
}

std::string shown(const Session& session, const boost::json::object& item, std::string_view name, bool is_size) {
  if (!item.contains(name)) return "-";
  return is_size ? session.size_of(item, name) : std::to_string(number_of(item, name));
}

// Whether what is stored has reached a quota. Who has all his buckets is not full: they still take objects.
std::string state_of(const boost::json::object& item) {
  if (!item.contains("storedBytes")) return "-";
  const auto reached = [&](std::string_view stored, std::string_view quota) {
    return item.contains(quota) && number_of(item, stored) >= number_of(item, quota);
  };
  if (reached("storedBytes", "bytes") || reached("storedObjects", "objects")) return "full";
  if (reached("storedBytes", "softBytes") || reached("storedObjects", "softObjects") || reached("storedBuckets", "softBuckets")) {
    return "soft quota reached";
  }
  return "ok";
}

Table table_of(const Session& session, const boost::json::object& body, LimitNoun noun) {
  std::vector<std::string> columns{"OF", "NAME"};
  if (noun == LimitNoun::quota) {
    columns.insert(columns.end(), {"STORED", "BYTES", "SOFT", "OBJECTS", "MOST", "SOFT", "BUCKETS", "MOST", "SOFT", "STATE"});
  } else {
    columns.insert(columns.end(), {"REQUESTS/S", "IN/S", "OUT/S"});
  }
  Table table(std::move(columns));
  for (const auto& entry : list_of(body, "items")) {
    if (!entry.is_object() || !has_any(entry.get_object(), noun)) continue;
    const auto& item = entry.get_object();
    const auto size = [&](std::string_view name) { return shown(session, item, name, true); };
    const auto count = [&](std::string_view name) { return shown(session, item, name, false); };
    std::vector<std::string> row{text_of(item, "of"), text_of(item, "name")};
    if (noun == LimitNoun::quota) {
      row.insert(row.end(), {size("storedBytes"), size("bytes"), size("softBytes"), count("storedObjects"), count("objects"),
                             count("softObjects"), count("storedBuckets"), count("buckets"), count("softBuckets"),
                             state_of(item)});
    } else {
      row.insert(row.end(), {count("requestsPerSecond"), size("bytesInPerSecond"), size("bytesOutPerSecond")});
    }
    table.add(std::move(row));
  }
  return table;
}

boost::json::object body_for(const LimitWish& wish) {
  boost::json::object body;
  if (!wish.user.empty()) body["user"] = wish.user;
  if (!wish.bucket.empty()) body["bucket"] = wish.bucket;
  return body;
}

}  // namespace

std::span<const LimitField> limit_fields(LimitNoun noun) {
  if (noun == LimitNoun::quota) return kQuotas;
  return kRates;
}

int limit_list(Session& session, LimitNoun noun, const std::string& tenant) {
  return session.show_table(session.client.get(limits_path(tenant)),
                            [&](const boost::json::object& body) { return table_of(session, body, noun); });
}

int limit_show(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  Answer answer = session.client.get(limits_path(tenant));
  if (answer.exit != Exit::ok) return session.fail(answer);
  const std::string_view of = !wish.user.empty() ? "user" : !wish.bucket.empty() ? "bucket" : "tenant";
  const std::string& name = !wish.user.empty() ? wish.user : !wish.bucket.empty() ? wish.bucket : tenant;
  boost::json::array chosen;
  for (const auto& entry : list_of(answer.body, "items")) {
    const auto& item = entry.get_object();
    const bool is_it = text_of(item, "of") == of && equals_ignoring_case(text_of(item, "name"), name);
    if (is_it && has_any(item, noun)) chosen.push_back(item);
  }
  if (chosen.empty()) return session.fail(Exit::not_found, fmt::format("{} {} has none", of, name));
  answer.body["items"] = std::move(chosen);
  return session.show_table(answer, [&](const boost::json::object& body) { return table_of(session, body, noun); });
}

int limit_set(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  boost::json::object body = body_for(wish);
  for (const LimitField& field : limit_fields(noun)) {
    const auto given = wish.values.find(field.name);
    if (given == wish.values.end() || given->second.empty()) continue;
    const std::string word = to_lower(strip(given->second));
    if (word == "none" || word == "unlimited" || word == "off") {
      body[field.name] = nullptr;
      continue;
    }
    const std::string_view amount = std::string_view(word).substr(0, word.size() - (word.ends_with("/s") ? 2 : 0));
    const auto number = field.is_size ? parse_size(amount) : parse_count(amount);
    if (!number || (noun == LimitNoun::quota && amount != word)) {
      const char* const expected = field.is_size ? "a size such as 50MiB or 1.5TB" : "a number such as 500 or 1M";
      return session.fail(Exit::usage, fmt::format("{} {}: expected {}, or none", field.option, given->second, expected));
    }
    body[field.name] = *number;
  }
  return session.show_table(session.client.post(limits_path(tenant), body),
                            [&](const boost::json::object& now) { return table_of(session, now, noun); });
}

int limit_remove(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish) {
  boost::json::object body = body_for(wish);
  for (const LimitField& field : limit_fields(noun)) body[field.name] = nullptr;
  return session.show_table(session.client.post(limits_path(tenant), body),
                            [&](const boost::json::object& now) { return table_of(session, now, noun); });
}

}  // namespace gabion::admin
