#include "gateway/moves/job.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"

namespace gabion::gateway::moves {

Requester requester_of(const objects::Call& call) {
  const objects::Transport transport = call.transport();
  Requester out;
  out.set_user(call.identity->id);
  out.set_access_key(call.access_key);
  out.set_session_token(call.state.session_token);
  for (const std::string& token : call.lock_tokens) out.add_lock_tokens(token);
  out.set_api(std::string(call.summary().api));
  out.set_peer(std::string(transport.peer));
  out.set_request_id(std::string(transport.request_id));
  out.set_encrypted(transport.encrypted);
  out.set_tls_version(std::string(transport.tls_version));
  if (transport.user_agent != nullptr) out.set_user_agent(*transport.user_agent);
  if (transport.referer != nullptr) out.set_referer(*transport.referer);
  for (const std::string& value : call.find_fact("s3:authtype")) out.set_auth_type(value);
  for (const std::string& value : call.find_fact("s3:signatureversion")) out.set_signature_version(value);
  return out;
}

task<Outcome<>> MoveCall::open(const objects::Layer& layer, const DiskName& disk) {
  CO_CHECK(co_await layer.catch_up(context));
  auto credential = layer.credentials().find(requester_.access_key(), requester_.session_token());
  if (!credential || credential->identity->id != requester_.user()) {
    co_return Failure(s3::kAccessDenied, "The session or access key that began the move has ended.");
  }
  set_caller(std::move(credential->identity), requester_.access_key(), requester_.session_token());
  lock_tokens.assign(requester_.lock_tokens().begin(), requester_.lock_tokens().end());
  version_ids = layer.options().version_ids;
  received = state.rights_read = layer.clock().now();
  const objects::BucketRef ref("", disk.name());
  CO_CHECK(co_await layer.disks.open(*this, ref));
  const bool is_other = disk.id() != 0 && disk.id() != bucket.record.id();
  if (is_other || !is_own(*this, bucket.record)) co_return Failure(objects::kNoSuchDisk);
  co_return Outcome<>();
}

objects::Transport MoveCall::transport() const {
  objects::Transport out;
  out.method = "MOVE";
  out.peer = requester_.peer();
  out.request_id = out.host_id = requester_.request_id();
  out.encrypted = requester_.encrypted();
  out.tls_version = requester_.tls_version();
  if (requester_.has_user_agent()) out.user_agent = &requester_.user_agent();
  if (requester_.has_referer()) out.referer = &requester_.referer();
  return out;
}

objects::Summary MoveCall::summary() const {
  objects::Summary out;
  out.api = requester_.api();
  out.bucket = bucket.name();
  return out;
}

objects::AccessDetails MoveCall::access_details() const {
  objects::AccessDetails out;
  out.operation = "DISK.MOVE.OBJECT";
  out.request = fmt::format("MOVE /{} HTTP/1.1", bucket.name());
  return out;
}

policy::Values MoveCall::find_fact(std::string_view key) const {
  std::string_view value;
  if (key == "s3:authtype") value = requester_.auth_type();
  if (key == "s3:signatureversion") value = requester_.signature_version();
  return value.empty() ? policy::Values() : objects::fact_value(value);
}

task<Outcome<>> Job::open() {
  CO_CHECK(co_await source.open(layer, record.from()));
  CO_CHECK(co_await target.open(layer, record.to()));
  record.mutable_to()->set_id(target.bucket.record.id());
  target.relocates = record.erases();
  co_return Outcome<>();
}

task<Outcome<std::optional<Entry>>> Job::find(const objects::Call& disk, objects::NodeRef ref) const {
  auto found = co_await layer.trees.find(disk, ref);
  if (found) co_return std::optional(*std::move(found));
  // A caller that may list only a part of the disk is not told that an id is unused.
  const bool may_be_absent = ref.node && &disk == &target && found.error().code == &s3::kAccessDenied;
  if (found.error().code != &s3::kNoSuchKey && !may_be_absent) co_return found.error();
  co_return std::optional<Entry>();
}

task<Outcome<std::vector<Entry>>> Job::history(const objects::Call& disk, const Entry& file) const {
  const auto ref = objects::NodeRef::by_path(file.path());
  std::vector<Entry> versions;
  objects::PageQuery query;
  do {
    auto page = co_await layer.trees.history(disk, ref, query);
    if (!page && page.error().code == &s3::kAccessDenied) co_return std::vector<Entry>(1, file);
    if (!page && page.error().code == &s3::kNoSuchKey) break;
    CO_CHECK(page);
    for (Entry& version : page->entries) {
      if (version.state().node() == file.state().node()) versions.push_back(std::move(version));
    }
    query.token = std::move(page->next);
  } while (!query.token.empty());
  co_return versions;
}

bool Job::allows(std::string_view action, const Entry& entry) const {
  return layer.objects.allows(source, action, entry.path(), &entry.version());
}

bool Job::is_transient(const Failure& failure) const {
  // An internal error is a commit with an unknown outcome, or else a damaged file.
  constexpr std::uint32_t kAttemptsAfterErrors = 3;
  if (failure.code == &s3::kInternalError) return record.attempts() < kAttemptsAfterErrors;
  return failure.code->status == 503 || failure.code == &s3::kRequestTimeout;
}

std::string Job::new_node(const std::string& node, const std::string& folder, const std::string& name) const {
  const std::string text = fmt::format("{}/{}/{}/{}", record.from().id(), node, folder, name);
  return sha256(as_bytes(text)).substr(0, objects::kNodeIdBytes);
}

}  // namespace gabion::gateway::moves
