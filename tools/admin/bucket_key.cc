// `gabion admin bucket create --key`: a bucket, and a key that reaches only that bucket. As in the console's dialog
// (web/src/tenant/buckets/bucket_key.tsx), the key belongs to a user that has no other purpose. A step that was done before is
// skipped, so the command can be repeated.
#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "server/admin/accounts/account_documents.h"
#include "tools/admin/inspection.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr const char* kBucketKeyPolicy = "BucketKey";  // by which the console tells such a user from a person

// A user's name has at most 64 characters, and a bucket's 63.
std::string key_user_of(const std::string& bucket) {
  return fmt::format("{}-key-{}", bucket.substr(0, 50), hex_encode(as_bytes(sha256(as_bytes(bucket)))).substr(0, 8));
}

// The denial keeps the user from having a home disk.
std::string bucket_key_policy(const std::string& bucket) {
  using boost::json::array, boost::json::object;
  const std::string arn = "arn:aws:s3:::" + bucket, objects = arn + "/*";
  const array on_bucket{"s3:ListBucket", "s3:GetBucketLocation", "s3:ListBucketMultipartUploads"};
  const array on_objects{"s3:GetObject",    "s3:GetObjectVersion",     "s3:PutObject",
                         "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"};
  const array statements{object{{"Effect", "Allow"}, {"Action", on_bucket}, {"Resource", arn}},
                         object{{"Effect", "Allow"}, {"Action", on_objects}, {"Resource", objects}},
                         object{{"Effect", "Deny"}, {"Action", "s3:*"}, {"NotResource", array{arn, objects}}}};
  return boost::json::serialize(object{{"Version", "2012-10-17"}, {"Statement", statements}});
}

Answer ensure_bucket(Session& session, const BucketWish& wish) {
  const auto found = wish.name.empty() ? Reply<doc::BucketInfo>({Exit::not_found, "", {}})
                                       : call(session, doc::kGetBucket, {wish.tenant, wish.name});
  if (found.exit == Exit::not_found) {
    return answer_to(session, doc::kCreateBucket, {wish.tenant}, {wish.name, wish.versioning, wish.object_lock});
  }
  if (found.exit != Exit::ok) return Answer(found);
  const std::string_view misfit = found.value.type != "bucket"                             ? "as a disk"
                                  : wish.object_lock && !found.value.object_lock           ? "without Object Lock"
                                  : wish.versioning && found.value.versioning != "enabled" ? "without versioning"
                                                                                           : "";
  if (!misfit.empty()) return {Exit::conflict, fmt::format("{} exists already, {}; nothing was changed", wish.name, misfit), {}};
  session.note(fmt::format("the bucket {} exists already\n", wish.name));
  return Answer(found);
}

Answer ensure_key_user(Session& session, const BucketWish& wish, const std::string& user) {
  const auto found = call(session, doc::kGetUser, {wish.tenant, user});
  if (found.exit == Exit::ok && std::ranges::count(found.value.inline_policies, kBucketKeyPolicy) == 0) {
    return {Exit::conflict,
            fmt::format("no key was made: the user {0} exists without the policy {1}. If nobody needs it, run this command "
                        "again after: gabion admin user delete --tenant {2} {0}",
                        user, kBucketKeyPolicy, wish.tenant),
            {}};
  }
  if (found.exit == Exit::ok && found.value.state != doc::Enablement::enabled) {
    return {Exit::conflict,
            fmt::format("the key's user is disabled; to use it: gabion admin user enable --tenant {} {}", wish.tenant, user),
            {}};
  }
  if (found.exit != Exit::not_found) return Answer(found);
  Answer created = answer_to(session, doc::kCreateUser, {wish.tenant}, {user, {}, {}, {}});
  if (created.exit != Exit::ok) return created;
  doc::InlinePolicy policy;
  policy.user = user;
  policy.document = bucket_key_policy(wish.name);
  Answer allowed = answer_to(session, doc::kPutInlinePolicy, {wish.tenant, kBucketKeyPolicy}, policy);
  if (allowed.exit != Exit::ok) (void)answer_to(session, doc::kDeleteUser, {wish.tenant, user});
  return allowed;
}

int show_bucket_key(Session& session, const std::string& bucket, const doc::NewKey& key) {
  Answer shown{Exit::ok, "", doc::write(key)};
  shown.body["bucket"] = bucket;
  if (key.secret_key.empty()) shown.body.erase("secretKey");
  return session.show(shown, lines_of);
}

}  // namespace

int bucket_create_with_key(Session& session, const BucketWish& wish) {
  const std::string user = key_user_of(wish.name);
  if (const Answer bucket = ensure_bucket(session, wish); bucket.exit != Exit::ok) return session.fail(bucket);
  if (const Answer holder = ensure_key_user(session, wish, user); holder.exit != Exit::ok) return session.fail(holder);
  const auto keys = call(session, doc::kListKeys, {wish.tenant});
  if (keys.exit != Exit::ok) return session.fail(keys);
  for (const doc::AccessKey& key : keys.value.items) {
    if (key.user != user || key.state != doc::Enablement::enabled) continue;
    session.note(
        fmt::format("its key exists already, and the secret cannot be shown again; for another key, run: gabion admin "
                    "key create --tenant {} {}\n",
                    wish.tenant, user));
    return show_bucket_key(session, wish.name, {wish.tenant, user, key.access_key, ""});
  }
  doc::KeyRequest request;
  request.user = user;
  const auto made = call(session, doc::kCreateKey, {wish.tenant}, request);
  if (made.exit != Exit::ok) return session.fail(made);
  session.note("the secret key is shown only once\n");
  return show_bucket_key(session, wish.name, made.value);
}

}  // namespace gabion::admin
