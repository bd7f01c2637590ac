// Objects::update() and Objects::remove().
#include <algorithm>

#include "common/check.h"
#include "common/time_judge.h"
#include "gateway/objects/retention.h"
#include "gateway/objects/rules/bound_conditions.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/rules/replicas.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

std::string_view action_of(const Change& change) {
  if (change.tags) return change.deletes_tags ? "s3:DeleteObjectTagging" : "s3:PutObjectTagging";
  if (change.restored_until) return "s3:RestoreObject";
  if (change.acl) return "s3:PutObjectAcl";
  if (change.retention) return "s3:PutObjectRetention";
  return change.legal_hold ? "s3:PutObjectLegalHold" : "s3:PutObject";
}

Outcome<> set_lock_change(const Backend& backend, const Call& call, const Change& change, metadata::ChangeVersion& command) {
  TRY_OK(check_lockable(call.bucket.record));
  if (change.legal_hold) {
    command.set_legal_hold(*change.legal_hold);
    return {};
  }
  if (change.retention->mode() != metadata::LOCK_NONE && change.retention->until_us() <= time_to_store(backend.clock)) {
    return Failure(s3::kInvalidArgument, "The retain until date must be in the future!").with("ArgumentName", "RetainUntilDate");
  }
  *command.mutable_retention() = *change.retention;
  command.set_bypass_governance(bypasses_governance(backend, call, change.bypass_governance, command.key()));
  return {};
}

// Refuses to lock a link, and binds the command to the version that was checked.
task<Outcome<>> check_lock_target(const Backend& backend, const Call& call, const VersionId& version,
                                  metadata::ChangeVersion& command) {
  if (!command.legal_hold() && command.retention().mode() == metadata::LOCK_NONE) co_return Outcome<>();
  const auto found = co_await read_version(backend, call, call.bucket, command.key(), version, With::version);
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  if (!found && version) co_return Failure(s3::kNoSuchVersion).with("Key", command.key());
  if (!found) {
    const auto marker = co_await find_delete_marker(backend, call, command.key());
    co_return marker ? is_delete_marker(call) : no_such_key(command.key());
  }
  if (found->version.has_link()) co_return cannot_lock_link();
  command.set_version_id(found->version.version_id());
  co_return Outcome<>();
}

// To give an object a link, or another one, replaces its content in place.
task<Outcome<>> check_link_change(const Backend& backend, const Call& call, const metadata::Version* seen,
                                  metadata::ChangeVersion::Attributes& attributes) {
  const bool had_link = seen != nullptr && seen->has_link();
  const bool keeps_replaced =
      keeps_versions(call.bucket.record) || (call.bucket.container && !call.bucket.container->archive().empty());
  if (had_link && !attributes.has_link() && keeps_replaced) *attributes.mutable_link() = seen->link();
  if (!attributes.has_link() || (had_link && attributes.link().target() == seen->link().target())) co_return Outcome<>();
  if (keeps_replaced) {
    co_return Failure(s3::kInvalidRequest, "In a container that keeps versions, only a PUT can set X-Object-Manifest.");
  }
  co_return co_await authorize_link(backend, call, attributes.link());
}

task<Outcome<>> set_attributes_change(const Backend& backend, const Call& call, const Change& change,
                                      metadata::ChangeVersion& command) {
  metadata::ChangeVersion::Attributes& attributes = *command.mutable_attributes();
  attributes = *change.attributes;
  if (change.seen) command.set_if_sequence(change.seen->sequence());
  if (change.seen && is_disk(call.bucket.record)) command.set_if_posted_us(change.seen->posted_us());
  if (change.seen && is_disk(call.bucket.record) && !attributes.has_mtime_ns()) {
    const auto mtime = mtime_in(attributes.user_metadata());
    if (mtime && mtime != mtime_in(change.seen->user_metadata())) attributes.set_mtime_ns(*mtime);
  }
  CO_CHECK(co_await check_link_change(backend, call, change.seen, attributes));
  // Other links cannot be changed, so they keep their creator.
  if (!attributes.has_link() || attributes.link().kind() == metadata::LINK_DYNAMIC) {
    set_link_creator(call, attributes.has_link(), *attributes.mutable_headers());
  }
  co_return Outcome<>();
}

metadata::DeleteObject delete_command(const Backend& backend, const Call& call, const Removal& removal, const VersionId& version,
                                      const RemoveOptions& options) {
  metadata::DeleteObject out;
  out.set_bucket(call.bucket.record.id());
  out.set_key(removal.object.key);
  out.set_versioning(call.bucket.record.versioning());
  if (version) {
    out.set_version_id(*version);
    out.set_bypass_governance(bypasses_governance(backend, call, options.bypass_governance, removal.object.key));
  }
  if (removal.conditions) *out.mutable_conditions() = *removal.conditions;
  out.set_deletion(removal.deletion);
  out.set_if_empty(!removal.deletion.empty());
  out.set_keeps_folder(!removal.deletion.empty());
  out.set_purges(removal.purges);
  out.set_if_noncurrent(removal.if_noncurrent);
  if (removal.if_size) out.set_if_size(*removal.if_size);
  if (removal.if_modified) out.set_if_modified_us(*removal.if_modified);
  return out;
}

task<Outcome<>> resolve_conditions(const Backend& backend, const Call& call, metadata::DeleteObject& command) {
  if (command.has_version_id()) {
    if (!command.conditions().has_if_unmodified_since()) co_return Outcome<>();
    const VersionId id = command.version_id();
    const auto named = co_await read_version(backend, call, call.bucket, command.key(), id, With::version);
    if (!named && named.error().code != Errc::not_found) co_return failure(call, named.error());
    co_return decide_write_date(call, named ? &named->version : nullptr, *command.mutable_conditions());
  }
  CO_TRY(*command.mutable_conditions(), co_await stored_conditions(backend, call, command.key(), command.conditions()));
  co_return Outcome<>();
}

// What is not there is deleted already.
Outcome<Removed> removed_by(const Call& call, const metadata::CommandResult& result, std::string_view key) {
  if (result.outcome() == metadata::NO_SUCH_KEY) return Removed();
  if (result.outcome() != metadata::APPLIED) return refusal(call, result, {key});
  return result.has_version() ? Removed(result.version()) : Removed();
}

// After a deletion that found nothing to delete. It changed nothing, so it may as well have happened at this later lookup.
task<Outcome<Removed>> check_marker(const Backend& backend, const Call& call, const Removal& removal,
                                    const RemoveOptions& options) {
  const bool matches = removal.conditions && (removal.conditions->if_match_any() || removal.conditions->if_match_size() != 0);
  const bool expects_object = !removal.object.version && (matches || removal.if_size || removal.if_modified);
  if (!options.marker_fails_conditions || !expects_object || !keeps_versions(call.bucket.record)) co_return Removed();
  metadata::ListVersionsRequest list;
  list.bucket = call.bucket.record.id();
  list.prefix = removal.object.key;
  list.limit = 1;
  CO_TRY(const auto page, answered(call, co_await read_listing(backend, call, std::move(list))));
  if (page.versions.empty() || page.versions.front().key != removal.object.key) co_return Removed();
  co_return Failure(s3::kPreconditionFailed).with("Condition", "If-Match");
}

// Authorizes one key of several, and returns the version that it names.
task<Outcome<VersionId>> admit_removal(const Backend& backend, const Call& call, const ObjectRef& object) {
  const StatedFact named(call, "s3:versionid", object.version);
  VersionId version = object.version ? parse_version_text(call.version_ids, *object.version) : std::nullopt;
  const KeyActions actions{object.version ? "s3:DeleteObjectVersion" : "s3:DeleteObject"};
  CO_CHECK(co_await admit_to_key(backend, call, call.bucket, actions, object.key, version));
  CO_CHECK(check_key(object.key));
  if (object.version && !version) {
    const auto imported = co_await resolve_version(backend, call, call.bucket, object);
    if (!imported) co_return imported.error().code == &s3::kInvalidArgument ? Failure(s3::kNoSuchVersion) : imported.error();
    version = *imported;
    const StatedFact own_name(call, "s3:versionid", version_fact(call, version));
    CO_CHECK(co_await admit_to_key(backend, call, call.bucket, actions, object.key, version));
  }
  const bool is_possible = version && (version->empty() || keeps_versions(call.bucket.record));
  if (object.version && !is_possible) co_return Failure(s3::kNoSuchVersion);
  co_return version;
}

}  // namespace

task<Outcome<>> Objects::update(const Call& call, const ObjectRef& object, const Change& change) const {
  CO_TRY(const VersionId named, co_await resolve_version(backend_, call, call.bucket, object));
  const StatedFact stated(call, "s3:versionid", version_fact(call, named));
  const KeyActions actions{named ? of_version(action_of(change)) : action_of(change)};
  if (change.tags && !change.deletes_tags) call.state.sent_tags = *change.tags;
  CO_TRY(const KeyActions undecided, co_await require(backend_, call, actions, object.key, named));
  const VersionId version = change.seen && !change.attributes ? VersionId(change.seen->version_id()) : named;

  metadata::Command command;
  metadata::ChangeVersion& changed = *command.mutable_change_version();
  changed.set_bucket(call.bucket.record.id());
  changed.set_key(object.key);
  if (version) changed.set_version_id(*version);
  if (change.tags) {
    *changed.mutable_tags()->mutable_tags() = *change.tags;
    set_origin(call, change.deletes_tags ? metadata::CAUSE_DELETE_TAGS : metadata::CAUSE_PUT_TAGS, command);
  } else if (change.acl) {
    CO_CHECK(check_acl(call.bucket, call.bucket.record.owner(), *change.acl));
    if (call.bucket.ownership == Ownership::bucket_owner_enforced) co_return Outcome<>();
    // The caller decides how long its body takes, and the null version may belong to somebody else by now.
    CO_TRY(const auto found, co_await look_up(backend_, call, call.bucket, undecided, object.key, version, With::version));
    changed.set_acl(change.acl->is_private_to(found.version.owner()) ? std::string() : change.acl->encode());
    set_origin(call, metadata::CAUSE_PUT_ACL, command);
  } else if (change.restored_until) {
    changed.set_restored_until_us(*change.restored_until);
  } else if (change.attributes) {
    const WallMicros delete_at = change.attributes->delete_at_us();
    if (delete_at != 0 && (!change.seen || change.seen->delete_at_us() != delete_at)) {
      CO_CHECK(co_await admit_to_key(backend_, call, call.bucket, {"s3:DeleteObject"}, object.key, version));
    }
    CO_CHECK(co_await set_attributes_change(backend_, call, change, changed));
    set_origin(call, metadata::CAUSE_PUT_ATTRIBUTES, command);
  } else {
    CO_CHECK(set_lock_change(backend_, call, change, changed));
    CO_CHECK(co_await check_lock_target(backend_, call, version, changed));
  }
  CO_CHECK(co_await commit(backend_, call, std::move(command), {object.key}));
  co_return Outcome<>();
}

task<Outcome<Removed>> Objects::remove(const Call& call, const Removal& removal, const RemoveOptions& options) const {
  const ObjectRef& object = removal.object;
  CO_TRY(const VersionId version, co_await resolve_version(backend_, call, call.bucket, object));
  const StatedFact named(call, "s3:versionid", version_fact(call, version));
  const KeyActions actions{version ? "s3:DeleteObjectVersion" : "s3:DeleteObject"};
  CO_CHECK(co_await require(backend_, call, actions, object.key, version));
  if (removal.replica) {
    CO_TRY(Removed marker, co_await add_replica_marker(backend_, call, object.key, *removal.replica));
    co_return marker;
  }
  if (version && call.bucket.record.mfa_delete()) CO_CHECK(co_await check_second_factor(backend_, call, options.mfa));
  metadata::Command command;
  *command.mutable_delete_object() = delete_command(backend_, call, removal, version, options);
  if (removal.conditions) CO_CHECK(co_await resolve_conditions(backend_, call, *command.mutable_delete_object()));
  set_origin(call, metadata::CAUSE_PLAIN, command);
  CO_TRY(const auto result, co_await try_commit(backend_, call, std::move(command)));
  auto removed = removed_by(call, result, object.key);
  if (removed && !*removed) co_return co_await check_marker(backend_, call, removal, options);
  co_return removed;
}

task<Outcome<std::vector<Outcome<Removed>>>> Objects::remove(const Call& call, const std::vector<Removal>& removals,
                                                             const RemoveOptions& options) const {
  GABION_CHECK(call.state.began, "Buckets::open() has admitted the call");
  CO_CHECK(co_await renew_rights(backend_, call));
  std::vector<Outcome<Removed>> out(removals.size());
  std::vector<std::size_t> sent;
  metadata::Command command;
  for (std::size_t i = 0; i < removals.size(); ++i) {
    const auto version = co_await admit_removal(backend_, call, removals[i].object);
    if (!version) {
      out[i] = version.error();
      continue;
    }
    metadata::DeleteObject& deletion = *command.mutable_delete_objects()->add_objects();
    deletion = delete_command(backend_, call, removals[i], *version, options);
    if (removals[i].conditions) CO_CHECK(co_await resolve_conditions(backend_, call, deletion));
    sent.push_back(i);
  }
  // A caller that may delete nothing in another tenant's bucket does not even learn that it exists.
  const auto is_denied = [](const Outcome<Removed>& each) { return !each && each.error().code == &s3::kAccessDenied; };
  if (!is_own(call, call.bucket.record) && std::ranges::all_of(out, is_denied)) co_return Failure(s3::kAccessDenied);
  const bool is_permanent = std::ranges::any_of(removals, [](const Removal& each) { return each.object.version.has_value(); });
  if (is_permanent && call.bucket.record.mfa_delete()) CO_CHECK(co_await check_second_factor(backend_, call, options.mfa));
  if (!sent.empty()) {
    set_origin(call, metadata::CAUSE_PLAIN, command);
    CO_TRY(const auto result, co_await commit(backend_, call, std::move(command)));
    for (std::size_t i = 0; i < sent.size() && i < static_cast<std::size_t>(result.each_size()); ++i) {
      Outcome<Removed>& removed = out[sent[i]];
      removed = removed_by(call, result.each(static_cast<int>(i)), removals[sent[i]].object.key);
      if (removed && !*removed) removed = co_await check_marker(backend_, call, removals[sent[i]], options);
    }
  }
  for (std::size_t i = 0; i < removals.size(); ++i) {
    call.state.items.push_back({removals[i].object.key, out[i] ? std::string_view() : out[i].error().code->name});
  }
  co_return out;
}

}  // namespace gabion::gateway::objects
