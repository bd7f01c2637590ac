// Whether a tenant's objects are deduplicated or compressed, and what that saves.
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

const boost::json::object& saved_by(const boost::json::object& capacity, const Saving& saving, std::string_view tenant) {
  static const boost::json::object kNothing{{"storedBytes", 0}, {"savedBytes", 0}};
  for (const auto& item : list_of(capacity, saving.list)) {
    if (item.is_object() && text_of(item.get_object(), "tenant") == tenant) return item.get_object();
  }
  return kNothing;
}

}  // namespace

int saving_get(Session& session, const Saving& saving, const std::string& tenant) {
  Answer settings = answer_to(session, doc::kListLimits, {tenant});
  if (settings.exit != Exit::ok) return session.fail(settings);
  const Answer capacity = answer_to(session, doc::kGetCapacity);
  // A tenant's root user may change the settings of its buckets, but only operators see the capacity.
  if (capacity.exit != Exit::ok && capacity.exit != Exit::denied) return session.fail(capacity);
  boost::json::object own{{"of", "tenant"}, {"name", tenant}, {saving.setting, false}};
  boost::json::array buckets;
  for (const auto& entry : list_of(settings.body, "items")) {
    if (!entry.is_object() || !entry.get_object().contains(saving.setting)) continue;
    const auto& item = entry.get_object();
    if (text_of(item, "of") == "tenant")
      own[saving.setting] = flag_of(item, saving.setting);
    else
      buckets.push_back({{"of", "bucket"}, {"name", text_of(item, "name")}, {saving.setting, flag_of(item, saving.setting)}});
  }
  if (capacity.exit == Exit::ok) {
    const auto& saved = saved_by(capacity.body, saving, tenant);
    for (const char* name : {"storedBytes", "savedBytes"}) own[name] = number_of(saved, name);
  }
  buckets.insert(buckets.begin(), std::move(own));
  settings.body["kind"] = saving.kind;
  settings.body["items"] = std::move(buckets);
  return session.show_table(settings, [&](const boost::json::object& body) {
    Table table({"OF", "NAME", saving.column, "STORED", "SAVED"});
    for (const auto& entry : list_of(body, "items")) {
      const auto& item = entry.get_object();
      const bool has_sizes = item.contains("storedBytes");
      table.add({text_of(item, "of"), text_of(item, "name"), flag_of(item, saving.setting) ? "on" : "off",
                 has_sizes ? session.size_of(item, "storedBytes") : "-", has_sizes ? session.size_of(item, "savedBytes") : "-"});
    }
    return table;
  });
}

int saving_set(Session& session, const Saving& saving, const std::string& tenant, const std::string& bucket,
               const std::string& wish) {
  doc::LimitsRequest request;
  request.bucket = doc::text_if_set(bucket);
  request.*saving.wanted = doc::Nullable<bool>{wish == "inherit" ? std::nullopt : std::optional(wish == "on")};
  const Answer answer = answer_to(session, doc::kSetLimits, {tenant}, request);
  return answer.exit == Exit::ok ? saving_get(session, saving, tenant) : session.fail(answer);
}

}  // namespace gabion::admin
