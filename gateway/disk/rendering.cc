#include "gateway/disk/rendering.h"

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/encryption.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::disk {

json::object node_json(const OpaqueIds& ids, const metadata::NodeState& state) {
  constexpr std::size_t kMembersMax = 16;
  json::object out(kMembersMax);
  out["id"] = objects::node_text(state.node());
  out["name"] = state.name();
  out["kind"] = state.is_folder() ? "folder" : "file";
  out["mtime_ns"] = state.mtime_ns();
  if (state.node().empty()) return out;
  out["parent"] = objects::node_text(state.parent());
  const std::string revision = objects::revision_text(ids, state.revision());
  out["revision"] = revision;
  if (state.mode() != 0) out["mode"] = state.mode();
  if (state.deleted()) out["deleted"] = true;
  if (state.moved_away()) out["moved_away"] = true;
  if (state.is_folder()) return out;
  out["content"] = state.content() == state.revision() ? revision : objects::revision_text(ids, state.content());
  out["size"] = state.size();
  if (!state.digest().empty()) out["digest"] = objects::etag_text(state.digest(), state.digest_parts());
  if (objects::ObjectEncryption encryption; encryption.ParseFromString(state.encryption()) && !encryption.key().empty()) {
    out["kms_key"] = encryption.key();
  }
  return out;
}

json::object entry_json(const OpaqueIds& ids, const objects::Entry& entry) {
  json::object out = node_json(ids, entry.state());
  out["path"] = entry.path();
  if (entry.path().empty()) return out;
  const metadata::Version& version = entry.version();
  out["modified"] = iso_date(version.modified_us());
  if (entry.state().is_folder()) return out;
  out["etag"] = objects::etag_text(version);
  const bool is_typed = !version.content_type().empty() && is_valid_utf8(version.content_type());
  out["content_type"] = is_typed ? version.content_type() : "application/octet-stream";
  return out;
}

json::object written_json(const OpaqueIds& ids, const metadata::Version& version) {
  json::object out;
  out["node"] = objects::node_text(version.entry().node());
  out["revision"] = objects::revision_text(ids, version.sequence());
  return out;
}

json::object error_json(const Failure& failure) {
  json::object out;
  out["code"] = failure.code->name;
  out["message"] = is_valid_utf8(failure.message) ? std::string_view(failure.message) : failure.code->message;
  return out;
}

void set_next(const objects::EntryPage& page, json::object& body) {
  if (!page.next.empty()) body["next"] = page.next;
}

Outcome<std::string> read_digest(std::string_view text) {
  constexpr std::size_t kDigestDigits = 64;
  text = trim(text);
  auto raw = hex_decode(text.substr(0, kDigestDigits));
  const bool is_whole = text.size() == kDigestDigits ||
                        (text.size() > kDigestDigits && text[kDigestDigits] == '-' && parse_u64(text.substr(kDigestDigits + 1)));
  if (!raw || !is_whole) return invalid("'digest' must be a SHA-256 in 64 hexadecimal digits, with '-PARTS' if it is composite.");
  return *std::move(raw);
}

json::object failed_item_json(const Failure& failure) {
  json::object error = error_json(failure);
  error["status"] = failure.code->status;
  json::object out;
  out["error"] = std::move(error);
  return out;
}

}  // namespace gabion::gateway::disk
