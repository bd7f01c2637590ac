// Buckets and objects.
#include <fmt/format.h>

#include <vector>

#include "common/encoding.h"
#include "common/typed.h"
#include "tools/admin/inspection.h"

namespace gabion::admin {
namespace {

// With the tenant, the bucket and the key apart.
BucketWish split_bucket_name(BucketWish wish) {
  constexpr std::string_view kScheme = "s3://";
  if (wish.name.starts_with(kScheme)) wish.name.erase(0, kScheme.size());
  if (const std::size_t slash = wish.name.find('/'); slash != std::string::npos && wish.key.empty()) {
    wish.key = wish.name.substr(slash + 1);
    wish.name.resize(slash);
  }
  if (const std::size_t colon = wish.name.find(':'); colon != std::string::npos) {
    wish.tenant = wish.name.substr(0, colon);
    wish.name.erase(0, colon + 1);
  }
  return wish;
}

std::string buckets_path(const BucketWish& wish) { return "tenants/" + percent_encode(wish.tenant, Slash::encode) + "/buckets"; }

std::string bucket_path(const BucketWish& wish) { return buckets_path(wish) + "/" + percent_encode(wish.name, Slash::encode); }

int not_a_bucket(Session& session, const BucketWish& given) {
  return session.fail(Exit::usage, fmt::format("'{}' is not the name of a bucket", given.name));
}

Answer ask_about_object(Session& session, const BucketWish& given, std::string_view verb, boost::json::object body) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.key.empty() || wish.name.empty()) return {Exit::usage, "name an object as BUCKET/KEY", {}};
  body["key"] = wish.key;
  if (!wish.version.empty()) body["version"] = wish.version;
  return session.client.post(fmt::format("{}/{}", bucket_path(wish), verb), body);
}

std::string object_lines(const boost::json::object& body) {
  std::string pairs;
  for (const auto& [list, each] : {std::pair("headers", "header"), std::pair("metadata", "metadata"), std::pair("tags", "tag")}) {
    for (const auto& item : list_of(body, list)) {
      if (!item.is_object()) continue;
      const auto& pair = item.get_object();
      pairs += fmt::format("{}\t{}={}\n", each, printable(text_of(pair, "name")), printable(text_of(pair, "value")));
    }
  }
  boost::json::object rest;
  for (const auto& member : body) {
    if (!member.value().is_array()) rest.insert(member);
  }
  return lines_of(rest) + pairs;
}

Table shard_table(const Session& session, const boost::json::object& body) {
  Table table({"OFFSET", "SIZE", "CODE", "BLOCK", "SHARD", "DRIVE", "STATE"});
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const auto& block = item.get_object();
    const auto add = [&](std::string shard, std::string drive, std::string state) {
      table.add({std::to_string(number_of(block, "offset")), session.size_of(block, "bytes"), text_of(block, "code"),
                 or_dash(text_of(block, "id")), std::move(shard), std::move(drive), std::move(state)});
    };
    if (list_of(block, "shards").empty()) add("-", fmt::format("metadata group {}", number_of(body, "metadataGroup")), "ok");
    for (const auto& entry : list_of(block, "shards")) {
      if (!entry.is_object()) continue;
      const auto& shard = entry.get_object();
      add(std::to_string(number_of(shard, "index")), or_dash(text_of(shard, "drive")), text_of(shard, "state"));
    }
  }
  return table;
}

}  // namespace

int bucket_list(Session& session, const BucketWish& wish) {
  return session.show_table(get_pages(session, buckets_path(wish)), [&](const boost::json::object& body) {
    Table table({"BUCKET", "TYPE", "OBJECTS", "SIZE", "VERSIONING", "CREATED"});
    for (const auto& item : list_of(body, "items")) {
      if (!item.is_object()) continue;
      const auto& bucket = item.get_object();
      const bool counted = bucket.contains("objects");
      table.add({text_of(bucket, "name"), text_of(bucket, "type"), counted ? std::to_string(number_of(bucket, "objects")) : "-",
                 counted ? session.size_of(bucket, "bytes") : "-", text_of(bucket, "versioning"), text_of(bucket, "created")});
    }
    return table;
  });
}

int bucket_show(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.name.empty() || !wish.key.empty()) return not_a_bucket(session, given);
  return session.show(session.client.get(bucket_path(wish)), lines_of);
}

int bucket_create(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (!wish.key.empty()) return not_a_bucket(session, given);
  boost::json::object body;
  body["name"] = wish.name;
  body["versioning"] = wish.versioning;
  body["objectLock"] = wish.object_lock;
  return session.show(session.client.post(buckets_path(wish), body), lines_of);
}

int bucket_remove(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.name.empty() || !wish.key.empty()) return not_a_bucket(session, given);
  return session.show(session.client.post(bucket_path(wish) + "/delete", {}), [](const auto&) { return std::string(); });
}

int object_stat(Session& session, const BucketWish& wish) {
  return session.show(ask_about_object(session, wish, "stat", {}), object_lines);
}

int object_locate(Session& session, const BucketWish& given) {
  Answer all = ask_about_object(session, given, "locate", {});
  BucketWish wish = given;
  wish.version = text_of(all.body, "version");
  for (std::uint64_t next = number_of(all.body, "next"); all.exit == Exit::ok && next != 0;) {
    boost::json::object body;
    body["offset"] = next;
    const Answer page = ask_about_object(session, wish, "locate", std::move(body));
    if (page.exit != Exit::ok) return session.fail(page);
    for (const auto& item : list_of(page.body, "items")) all.body["items"].as_array().push_back(item);
    next = number_of(page.body, "next");
  }
  all.body.erase("next");
  return session.show_table(all, [&](const boost::json::object& body) { return shard_table(session, body); });
}

}  // namespace gabion::admin
