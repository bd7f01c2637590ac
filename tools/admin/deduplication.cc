// Whether what is the same in a tenant's objects is stored once, and what that saves.
#include <fmt/format.h>

#include "common/encoding.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

std::string settings_path(const std::string& tenant) {
  return fmt::format("tenants/{}/limits", percent_encode(tenant, Slash::encode));
}

const boost::json::object& saved_by(const boost::json::object& capacity, std::string_view tenant) {
  static const boost::json::object kNothing{{"storedBytes", 0}, {"savedBytes", 0}};
  for (const auto& item : list_of(capacity, "deduplicated")) {
    if (item.is_object() && text_of(item.get_object(), "tenant") == tenant) return item.get_object();
  }
  return kNothing;
}

}  // namespace

int deduplication_get(Session& session, const std::string& tenant) {
  Answer settings = session.client.get(settings_path(tenant));
  if (settings.exit != Exit::ok) return session.fail(settings);
  const Answer capacity = session.client.get("capacity");
  if (capacity.exit != Exit::ok) return session.fail(capacity);
  boost::json::object own{{"of", "tenant"}, {"name", tenant}, {"deduplicate", false}};
  boost::json::array buckets;
  for (const auto& entry : list_of(settings.body, "items")) {
    if (!entry.is_object() || !entry.get_object().contains("deduplicate")) continue;
    const auto& item = entry.get_object();
    if (text_of(item, "of") == "tenant") own["deduplicate"] = flag_of(item, "deduplicate");
    else buckets.push_back({{"of", "bucket"}, {"name", text_of(item, "name")}, {"deduplicate", flag_of(item, "deduplicate")}});
  }
  const auto& saved = saved_by(capacity.body, tenant);
  for (const char* name : {"storedBytes", "savedBytes"}) own[name] = number_of(saved, name);
  buckets.insert(buckets.begin(), std::move(own));
  settings.body["kind"] = "Deduplication";
  settings.body["items"] = std::move(buckets);
  return session.show_table(settings, [&](const boost::json::object& body) {
    Table table({"OF", "NAME", "DEDUPLICATION", "STORED", "SAVED"});
    for (const auto& entry : list_of(body, "items")) {
      const auto& item = entry.get_object();
      const bool has_sizes = item.contains("storedBytes");
      table.add({text_of(item, "of"), text_of(item, "name"), flag_of(item, "deduplicate") ? "on" : "off",
                 has_sizes ? session.size_of(item, "storedBytes") : "-", has_sizes ? session.size_of(item, "savedBytes") : "-"});
    }
    return table;
  });
}

int deduplication_set(Session& session, const std::string& tenant, const std::string& bucket, const std::string& wish) {
  boost::json::object body;
  if (!bucket.empty()) body["bucket"] = bucket;
  if (wish == "inherit") body["deduplicate"] = nullptr;
  else body["deduplicate"] = wish == "on";
  const Answer answer = session.client.post(settings_path(tenant), body);
  return answer.exit == Exit::ok ? deduplication_get(session, tenant) : session.fail(answer);
}

}  // namespace gabion::admin
