#include "gateway/disk/operation.h"

#include <fmt/format.h>

#include "common/encoding.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kTokenBytesMax = 128;

Outcome<> read_subject(const OpaqueIds& ids, const Fields& fields, Operation& out) {
  TRY(out.node, read_own_node(fields, true));
  TRY(const std::string revision, fields.required_text("if_revision"));
  TRY(out.if_revision, read_revision(ids, "if_revision", revision));
  return {};
}

Outcome<> parse_mkdir(const OpaqueIds& /*ids*/, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "parent", "name", "path", "node"}));
  TRY(out.place, read_place(fields));
  TRY(out.node, read_own_node(fields, false));
  return {};
}

Outcome<> parse_put(const OpaqueIds& ids, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "parent", "name", "path", "data", "length", "node", "if_revision", "mtime_ns", "mode",
                            "content_type", "kms_key"}));
  TRY(out.place, read_place(fields));
  TRY(out.write, read_write(ids, fields, out.place));
  TRY(const auto text, fields.text("data"));
  TRY(const auto length, fields.integer("length", 0, kSmallFileBytesMax));
  if (text && length) return invalid("Give either 'data' or 'length', not both.");
  if (!text && !length) return invalid("'data' is missing.");
  out.attached_bytes = static_cast<std::size_t>(length.value_or(0));
  if (length) return {};
  auto data = base64_decode(*text);
  if (!data) return invalid("'data' must be base64, with padding.");
  if (data->size() > kSmallFileBytesMax) return invalid("'data' is larger than 1 MiB. Upload the file with an S3 request.");
  out.data = *std::move(data);
  return {};
}

Outcome<> parse_move(const OpaqueIds& ids, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "parent", "name", "path", "node", "if_revision", "replace"}));
  TRY(out.place, read_place(fields));
  TRY(const auto replace, fields.text("replace"));
  out.replaced.set_if_none_match_any(!replace);
  TRY(const auto revision, read_revision(ids, "replace", replace.value_or("*")));
  if (revision) out.replaced.set_if_sequence(*revision);
  if (out.place.parent) out.replaced.set_if_parent(*out.place.parent);
  return read_subject(ids, fields, out);
}

Outcome<> parse_delete(const OpaqueIds& ids, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "node", "if_revision", "recursive", "deletion", "seen"}));
  TRY(out.seen, fields.text("seen"));
  TRY(out.recursive, fields.flag("recursive"));
  TRY(const auto deletion, fields.text("deletion"));
  if (deletion) out.deletion = hex_decode(*deletion);
  if (deletion && out.deletion.value_or("").size() != objects::kNodeIdBytes) {
    return invalid("'deletion' must have 32 hexadecimal digits.");
  }
  return read_subject(ids, fields, out);
}

Outcome<> parse_restore(const OpaqueIds& /*ids*/, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "path", "deletion", "node"}));
  TRY(out.node, read_own_node(fields, false));
  TRY(const std::string path, fields.required_text("path"));
  out.place.name = typed_path(path);
  TRY(const auto deletion, fields.text("deletion"));
  if (deletion) out.deletion = hex_decode(*deletion);
  if (deletion && !out.deletion) return invalid("'deletion' must be as the trash has it.");
  return {};
}

Outcome<> parse_revert(const OpaqueIds& ids, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "node", "if_revision", "revision"}));
  TRY(const std::string text, fields.required_text("revision"));
  const auto revision = objects::parse_revision(ids, text);
  if (!revision) return invalid("'revision' must be one from the file's history.");
  out.revision = *revision;
  return read_subject(ids, fields, out);
}

Outcome<> parse_copy(const OpaqueIds& /*ids*/, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "parent", "name", "path", "node", "disk"}));
  TRY(out.place, read_place(fields));
  TRY(const std::string node, fields.required_text("node"));
  TRY(out.node, read_node_id("node", node));
  TRY(const auto disk, fields.text("disk"));
  if (disk && !objects::is_addressable_bucket_name(*disk)) return invalid("'disk' must be the name of a disk.");
  out.disk = disk.value_or("");
  return {};
}

Outcome<> parse_keep(const OpaqueIds& /*ids*/, const Fields& fields, Operation& out) {
  TRY_OK(fields.allow_only({"op", "token", "node"}));
  TRY(out.node, read_own_node(fields, true));
  return {};
}

struct OperationSyntax {
  std::string_view name;
  Operation::Kind kind;
  Outcome<> (*parse)(const OpaqueIds& ids, const Fields& fields, Operation& out);
};

constexpr OperationSyntax kOperationSyntax[] = {
    {"mkdir", Operation::Kind::mkdir, parse_mkdir},       {"put", Operation::Kind::put, parse_put},
    {"move", Operation::Kind::move, parse_move},          {"delete", Operation::Kind::remove, parse_delete},
    {"restore", Operation::Kind::restore, parse_restore}, {"revert", Operation::Kind::revert, parse_revert},
    {"copy", Operation::Kind::copy, parse_copy},          {"keep", Operation::Kind::keep, parse_keep},
};

Outcome<> parse_operation(const OpaqueIds& ids, const json::value& value, Operation& out) {
  if (!value.is_object()) return invalid("It must be an object.");
  const Fields fields(value.get_object());
  TRY(const std::string name, fields.required_text("op"));
  TRY(const auto token, fields.text("token"));
  if (token && (token->empty() || token->size() > kTokenBytesMax)) return invalid("'token' must have 1 to 128 bytes.");
  // The same token with another operation is another token.
  if (token) out.token = name + '\n' + *token;
  for (const OperationSyntax& syntax : kOperationSyntax) {
    if (syntax.name != name) continue;
    out.kind = syntax.kind;
    return syntax.parse(ids, fields, out);
  }
  return invalid("'op' must be mkdir, put, move, delete, restore, revert, copy or keep.");
}

}  // namespace

Outcome<std::vector<Operation>> parse_operations(const OpaqueIds& ids, const json::object& body, std::string_view attached) {
  TRY_OK(Fields(body).allow_only({"operations"}));
  const json::value* const list = body.if_contains("operations");
  if (!list || !list->is_array()) return invalid("'operations' must be an array.");
  const json::array& values = list->get_array();
  if (values.size() > kOperationsMax) {
    return invalid(fmt::format("The batch has {} operations; the limit is {}.", values.size(), kOperationsMax));
  }
  std::vector<Operation> out(values.size());
  for (std::size_t i = 0; i < values.size(); ++i) {
    const Outcome<> parsed = parse_operation(ids, values[i], out[i]);
    if (!parsed) return invalid(fmt::format("operations[{}]: {}", i, parsed.error().message));
    const std::size_t length = out[i].attached_bytes;
    if (length > attached.size()) return invalid(fmt::format("operations[{}]: The body ends within its 'length'.", i));
    out[i].data.append(attached.substr(0, length));
    attached.remove_prefix(length);
  }
  if (!attached.empty()) return invalid("More bytes follow the JSON than its operations have as 'length'.");
  return out;
}

}  // namespace gabion::gateway::disk
