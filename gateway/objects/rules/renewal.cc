#include "gateway/objects/rules/renewal.h"

#include <memory>
#include <utility>

#include "gateway/aws/authenticate.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

task<Outcome<>> renew_caller(const Backend& backend, const Call& call) {
  if (!backend.credentials.current()) {
    const auto caught_up = co_await backend.credentials.catch_up(call.context);
    if (!caught_up) co_return Failure(s3::kServiceUnavailable, "Account data is temporarily unavailable. Please try again.");
  }
  if (call.state.find_caller) {
    CO_TRY(iam::IdentityPtr found, co_await call.state.find_caller());
    if (found != call.identity) supersede(call, std::exchange(call.identity, std::move(found)));
    co_return Outcome<>();
  }
  auto credential = backend.credentials.find_even_if_suspended(call.access_key, call.state.session_token);
  if (!credential) co_return Failure(s3::kAccessDenied, "The credentials were revoked while the request was running.");
  if (credential->identity->suspended) co_return Failure(s3::kAccountSuspended);
  // A dialect may act with an identity that it has derived from that of the credentials.
  if (call.identity.get() != call.state.authenticated || call.identity == credential->identity) co_return Outcome<>();
  supersede(call, std::exchange(call.identity, std::move(credential->identity)));
  call.state.authenticated = call.identity.get();
  co_return Outcome<>();
}

// Each document is parsed once for each revision, so an unchanged one has the same address.
bool is_same_access(const BucketAccess& a, const BucketAccess& b) {
  return a.policy == b.policy && a.acl == b.acl && a.container == b.container && a.members == b.members &&
         a.restore == b.restore && a.ownership == b.ownership && a.block.encode() == b.block.encode();
}

task<Outcome<>> renew_bucket_access(const Backend& backend, const Call& call) {
  auto found = co_await backend.metadata.bucket(call.context, call.bucket.record.name());
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  // A deleted bucket has nothing to read, and the metadata refuses writes to it.
  if (!found || found->id() != call.bucket.record.id()) co_return Outcome<>();
  const iam::TenantTraits owner = backend.credentials.traits(found->owner());
  if (owner.suspended && !call.service && !call.inspects) co_return Failure(s3::kAccessDenied);
  KnownBucket current;
  current.record = *std::move(found);
  CO_CHECK(co_await read_settings(backend, call, current, owner));
  BucketAccess& access = call.bucket;
  if (is_same_access(access, current)) co_return Outcome<>();
  supersede(call, std::make_shared<const BucketAccess>(access));
  access = static_cast<const BucketAccess&>(current);
  co_return Outcome<>();
}

// Before the call's bucket is read.
void note_reading(const Call& call) {
  const std::string_view method = call.transport().method;
  if (method == "GET" || method == "HEAD" || method == "PROPFIND") call.state.reads_since = LogicalTime::current();
}

// A step of a long operation starts with an old identity. Renewing it first saves reading the bucket twice.
task<Outcome<>> renew_and_find(const Backend& backend, const Call& call, const BucketRef& ref) {
  CO_CHECK(co_await renew_rights(backend, call));
  co_return co_await find_bucket(backend, call, ref, call.bucket);
}

}  // namespace

task<Outcome<>> open_own_bucket(const Backend& backend, const Call& call, const BucketRef& ref) {
  note_reading(call);
  const bool is_first = call.bucket.record.id() == 0 && !call.bucket.share;
  return is_first && are_rights_old(backend, call) ? renew_and_find(backend, call, ref)
                                                   : find_bucket(backend, call, ref, call.bucket);
}

void supersede(const Call& call, std::shared_ptr<const void> old) {
  call.state.superseded.push_back(std::move(old));
  call.state.granted_action = {};
}

task<Outcome<>> renew_rights(const Backend& backend, const Call& call) {
  if (!are_rights_old(backend, call)) co_return Outcome<>();
  note_reading(call);
  if (call.state.authenticated != nullptr || call.state.find_caller) CO_CHECK(co_await renew_caller(backend, call));
  if (call.bucket.record.id() != 0) CO_CHECK(co_await renew_bucket_access(backend, call));
  if (call.bucket.share) CO_CHECK(answered(call, co_await relocate_share(backend, call, call.bucket)));
  call.state.rights_read = backend.clock.now();
  call.state.cluster_wait = {};
  co_return Outcome<>();
}

task<Outcome<>> require_of_bucket_now(const Backend& backend, const Call& call, std::string_view action) {
  CO_CHECK(co_await renew_rights(backend, call));
  co_return require_of_bucket(backend, call, action);
}

}  // namespace gabion::gateway::objects
