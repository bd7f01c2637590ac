#include "gateway/disk/placing.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::gateway::disk {

Outcome<Place> read_place(const Fields& fields) {
  TRY(const auto parent, fields.text("parent"));
  TRY(auto name, fields.text("name"));
  TRY(const auto path, fields.text("path"));
  if (path ? parent || name : !parent || !name) return invalid("Give either 'parent' and 'name', or 'path'.");
  Place place;
  place.name = path ? typed_path(*path) : *std::move(name);
  if (parent) {
    TRY(place.parent, read_node_id("parent", *parent));
  }
  return place;
}

task<Outcome<std::string>> resolve(const objects::Layer& layer, const objects::Call& call, const Place& place) {
  if (!place.parent) {
    CO_CHECK(objects::check_path(place.name));
    co_return place.name.substr(0, place.name.size() - (place.name.ends_with('/') ? 1 : 0));
  }
  CO_CHECK(objects::check_name(place.name));
  if (place.parent->empty()) co_return place.name;
  const auto ref = objects::NodeRef::by_id(*place.parent);
  const auto parent = co_await layer.trees.find(call, ref);
  if (!parent && parent.error().code == &s3::kNoSuchKey) co_return Failure(s3::kNoSuchKey, "The parent folder does not exist.");
  if (!parent) co_return parent.error();
  if (!parent->state().is_folder()) co_return invalid("The parent is a file, not a folder.");
  std::string path = parent->path() + place.name;
  CO_CHECK(objects::check_path(path));
  co_return path;
}

Outcome<std::optional<std::uint64_t>> read_revision(const OpaqueIds& ids, std::string_view name, std::string_view text) {
  if (text == "*") return std::optional<std::uint64_t>();
  const auto revision = objects::parse_revision(ids, text);
  if (!revision) return invalid(fmt::format("'{}' must be a revision that this server gave out, or '*'.", name));
  return revision;
}

Outcome<> set_write_condition(const OpaqueIds& ids, const std::optional<std::string>& if_revision,
                              objects::WriteOptions& options) {
  metadata::Preconditions& conditions = options.conditions.emplace();
  conditions.set_if_none_match_any(!if_revision);
  TRY(const auto revision, read_revision(ids, "if_revision", if_revision.value_or("*")));
  if (revision) conditions.set_if_sequence(*revision);
  return {};
}

void set_named_key(const std::string& key, objects::WriteOptions& options) {
  options.encryption.method = objects::EncryptionChoice::Method::named_key;
  options.encryption.key_id = key;
}

Outcome<std::string> read_own_node(const Fields& fields, bool required) {
  TRY(const auto text, fields.text("node"));
  if (!text) return required ? Outcome<std::string>(invalid("'node' is missing.")) : std::string();
  TRY(std::string node, read_node_id("node", *text));
  if (node.empty()) return invalid("'node' cannot be the root.");
  return node;
}

Outcome<objects::WriteOptions> read_write(const OpaqueIds& ids, const Fields& fields, const Place& place) {
  constexpr std::int64_t kModeMax = 0177777;  // all of st_mode; the permission bits are kept
  constexpr std::size_t kContentTypeMax = 255;
  objects::WriteOptions options;
  TRY(const auto if_revision, fields.text("if_revision"));
  TRY_OK(set_write_condition(ids, if_revision, options));
  if (place.parent) options.conditions->set_if_parent(*place.parent);
  metadata::DiskEntry& entry = *options.attributes.mutable_entry();
  TRY(*entry.mutable_node(), read_own_node(fields, false));
  TRY(const auto mtime, fields.integer("mtime_ns", INT64_MIN, INT64_MAX));
  if (mtime) entry.set_mtime_ns(*mtime);
  TRY(const auto mode, fields.integer("mode", 0, kModeMax));
  entry.set_mode(static_cast<std::uint32_t>(mode.value_or(0)));
  TRY(const auto type, fields.text("content_type"));
  if (type && (type->size() > kContentTypeMax || std::ranges::any_of(*type, [](char c) { return c < ' ' || c > '~'; }))) {
    return invalid("'content_type' must be at most 255 printable ASCII characters.");
  }
  options.attributes.set_content_type(type.value_or(""));
  TRY(const auto key, fields.text("kms_key"));
  if (key) set_named_key(*key, options);
  return options;
}

}  // namespace gabion::gateway::disk
