#include "gateway/webdav/properties.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "common/text.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/headers.h"

namespace gabion::gateway::webdav {
namespace {

constexpr std::string_view kSupportedLocks =
    "<D:lockentry><D:lockscope><D:exclusive/></D:lockscope><D:locktype><D:write/></D:locktype></D:lockentry>"
    "<D:lockentry><D:lockscope><D:shared/></D:lockscope><D:locktype><D:write/></D:locktype></D:lockentry>";

constexpr std::string_view kStatusOk = "200 OK";
constexpr std::string_view kStatusProtected = "403 Forbidden";
constexpr std::string_view kStatusMissing = "404 Not Found";
constexpr std::string_view kStatusBadValue = "409 Conflict";
constexpr std::string_view kStatusDependent = "424 Failed Dependency";
constexpr std::string_view kStatusFull = "507 Insufficient Storage";

using LiveValue = std::optional<std::string>;  // markup; absent: the file or folder has no such property

struct LiveProperty {
  std::string_view name;  // in the DAV: namespace
  LiveValue (*value)(const Description& subject);
  bool is_quota = false;  // of RFC 4331: DAV:allprop leaves it out
};

LiveValue used_bytes(const Description& of) { return of.space ? std::to_string(of.space->used) : LiveValue(); }

LiveValue available_bytes(const Description& of) {
  return of.space && of.space->available ? std::to_string(*of.space->available) : LiveValue();
}

constexpr LiveProperty kLiveProperties[] = {
    {"resourcetype", [](const Description& of) { return LiveValue(of.file ? "" : "<D:collection/>"); }},
    {"displayname", [](const Description& of) { return LiveValue(xml_text(of.name)); }},
    {"getlastmodified", [](const Description& of) { return LiveValue(http_date(of.modified)); }},
    {"getcontentlength", [](const Description& of) { return of.file ? std::to_string(of.file->size()) : LiveValue(); }},
    {"getcontenttype", [](const Description& of) { return of.file ? xml_text(content_type_of(*of.file)) : LiveValue(); }},
    {"getetag", [](const Description& of) { return of.file ? '"' + objects::etag_text(*of.file) + '"' : LiveValue(); }},
    {"supportedlock", [](const Description& of) { return LiveValue(of.lockable ? kSupportedLocks : ""); }},
    {"lockdiscovery", [](const Description& of) { return LiveValue(of.active_locks); }},
    {"quota-used-bytes", &used_bytes, true},
    {"quota-available-bytes", &available_bytes, true},
};

const LiveProperty* find_live(const XmlName& name) {
  const auto* found = std::ranges::find_if(kLiveProperties, [&](const LiveProperty& each) { return name.is_dav(each.name); });
  return found == std::end(kLiveProperties) ? nullptr : found;
}

bool is_quota(const XmlName& name) {
  const LiveProperty* live = find_live(name);
  return live != nullptr && live->is_quota;
}

std::string live_element(std::string_view name, std::string_view value) {
  return value.empty() ? fmt::format("<D:{}/>", name) : fmt::format("<D:{0}>{1}</D:{0}>", name, value);
}

bool is_windows_time(const XmlName& name) {
  return name.space == "urn:schemas-microsoft-com:" && name.local == "Win32LastModifiedTime";
}

auto is_named(const XmlName& name) {
  return [&name](const DeadProperty& each) { return each.space() == name.space && each.name() == name.local; };
}

// Empty if there is no such property.
std::string property_element(const Description& subject, const XmlName& name) {
  if (const LiveProperty* live = find_live(name)) {
    const LiveValue value = live->value(subject);
    return value ? live_element(live->name, *value) : std::string();
  }
  if (is_windows_time(name))
    return fmt::format(R"(<Z:{0} xmlns:Z="{1}">{2}</Z:{0}>)", name.local, name.space, http_date(subject.modified));
  const auto dead = std::ranges::find_if(subject.stored.properties(), is_named(name));
  return dead == subject.stored.properties().end() ? std::string() : dead->markup();
}

std::string all_properties(const Description& subject, bool with_values) {
  std::string out;
  for (const LiveProperty& live : kLiveProperties) {
    if (live.is_quota && with_values) continue;
    if (const LiveValue value = live.value(subject)) out += live_element(live.name, with_values ? *value : std::string());
  }
  for (const DeadProperty& dead : subject.stored.properties()) {
    if (is_quota({dead.space(), dead.name()})) continue;  // a stored record may have them
    out += with_values ? dead.markup() : empty_element({dead.space(), dead.name()});
  }
  return out;
}

void append_propstat(std::string& out, std::string_view properties, std::string_view status) {
  out.append("<D:propstat><D:prop>")
      .append(properties)
      .append("</D:prop><D:status>HTTP/1.1 ")
      .append(status)
      .append("</D:status>");
  if (status == kStatusProtected) out += "<D:error><D:cannot-modify-protected-property/></D:error>";
  if (status == kStatusBadValue) out += "<D:responsedescription>The value is not a time.</D:responsedescription>";
  if (status == kStatusFull) {
    out += fmt::format("<D:responsedescription>A file or folder can have {} of properties.</D:responsedescription>",
                       format_size(kPropertiesBytesMax));
  }
  out += "</D:propstat>";
}

// Returns the property's status.
std::string_view apply_update(StoredProperties& to, const PropertyUpdate& update, std::optional<std::int64_t>& mtime_ns) {
  if (find_live(update.name) != nullptr) return kStatusProtected;
  auto& properties = *to.mutable_properties();
  properties.erase(std::remove_if(properties.begin(), properties.end(), is_named(update.name)), properties.end());
  if (update.markup.empty()) return kStatusOk;
  // Clients of ownCloud set the time this way. It is no property that can be read.
  if (update.name.is_dav("lastmodified")) {
    mtime_ns = objects::parse_unix_time(update.text);
    return mtime_ns ? kStatusOk : kStatusBadValue;
  }
  // Windows sends this after each upload, and a refusal would fail the copy. So a time that cannot be kept has no effect.
  if (is_windows_time(update.name)) {
    const auto time = parse_http_date(trim(update.text));
    if (time && *time < INT64_MAX / 1000) mtime_ns = static_cast<std::int64_t>(*time) * 1000;
    return kStatusOk;
  }

  DeadProperty& added = *to.add_properties();
  added.set_space(update.name.space);
  added.set_name(update.name.local);
  added.set_markup(update.markup);
  return kStatusOk;
}

}  // namespace

StoredProperties stored_properties(const metadata::Version& version) {
  StoredProperties out;
  const auto header = std::ranges::find(version.headers(), kPropertiesHeader, &metadata::Pair::name);
  if (header != version.headers().end() && !out.ParseFromString(header->value())) out.Clear();
  return out;
}

void set_stored_properties(metadata::Version& version, const StoredProperties& properties) {
  auto& headers = *version.mutable_headers();
  const auto is_ours = [](const metadata::Pair& header) { return header.name() == kPropertiesHeader; };
  headers.erase(std::remove_if(headers.begin(), headers.end(), is_ours), headers.end());
  if (properties.ByteSizeLong() == 0) return;
  metadata::Pair& header = *headers.Add();
  header.set_name(std::string(kPropertiesHeader));
  header.set_value(properties.SerializeAsString());
}

WallMicros modification_time(const metadata::Version& version) {
  if (version.entry().children_changed_us() != 0) return version.entry().children_changed_us();
  if (!version.entry().has_mtime_ns()) return version.modified_us();
  return static_cast<WallMicros>(std::max<std::int64_t>(version.entry().mtime_ns(), 0)) / 1000;
}

std::string_view content_type_of(const metadata::Version& version) {
  return version.content_type().empty() ? std::string_view("application/octet-stream") : version.content_type();
}

bool shows_space(const PropertyQuery& query) {
  return query.kind == PropertyQuery::Kind::names || std::ranges::any_of(query.names, is_quota);
}

void append_description(std::string& out, const Description& subject, const PropertyQuery& query) {
  const bool is_listed = query.kind == PropertyQuery::Kind::listed;
  std::string found = is_listed ? std::string() : all_properties(subject, query.kind == PropertyQuery::Kind::all);
  std::string missing;
  for (const XmlName& name : query.names) {
    const std::string element = property_element(subject, name);
    if (element.empty()) missing += empty_element(name);
    if (is_listed || is_quota(name)) found += element;
  }
  out.append("<D:response><D:href>").append(subject.href).append("</D:href>");
  if (!found.empty() || missing.empty()) append_propstat(out, found, kStatusOk);
  if (!missing.empty()) append_propstat(out, missing, kStatusMissing);
  out += "</D:response>\n";
}

Patched patch_properties(StoredProperties* properties, const std::vector<PropertyUpdate>& updates, std::string_view href) {
  Patched out;
  StoredProperties changed = properties ? *properties : StoredProperties();
  std::map<XmlName, std::string_view> statuses;
  for (const PropertyUpdate& update : updates) {
    std::string_view& status = statuses.try_emplace(update.name, kStatusOk).first->second;
    if (status == kStatusOk) status = properties ? apply_update(changed, update, out.mtime_ns) : kStatusProtected;
  }
  if (changed.ByteSizeLong() > kPropertiesBytesMax) {
    for (const PropertyUpdate& update : updates) {
      if (!update.markup.empty() && statuses[update.name] == kStatusOk) statuses[update.name] = kStatusFull;
    }
  }
  out.applied = properties && std::ranges::all_of(statuses, [](const auto& each) { return each.second == kStatusOk; });
  std::map<std::string_view, std::string> names;  // by status
  for (const auto& [name, status] : statuses) {
    names[status == kStatusOk && !out.applied ? kStatusDependent : status] += empty_element(name);
  }
  out.response = fmt::format("<D:response><D:href>{}</D:href>", href);
  for (const auto& [status, elements] : names) append_propstat(out.response, elements, status);
  out.response += "</D:response>\n";
  if (out.applied) *properties = std::move(changed);
  return out;
}

}  // namespace gabion::gateway::webdav
