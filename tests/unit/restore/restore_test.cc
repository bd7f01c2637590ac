#include <catch2/catch_test_macros.hpp>
#include <string>

#include "common/exact_date.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/iam/record_names.h"
#include "gateway/iam_api/session.pb.h"
#include "maintenance/backup/restore/accounts.h"
#include "maintenance/backup/restore/buckets.h"
#include "maintenance/backup/restore/destroyed.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/shared_contents.h"
#include "maintenance/backup/restore/snapshot.h"

namespace gabion::backup::restore {
namespace {

metadata::Bucket bucket_of(const std::string& owner, std::uint64_t id, WallMicros created) {
  metadata::Bucket bucket;
  bucket.set_name("photos");
  bucket.set_owner(owner);
  bucket.set_id(id);
  bucket.set_created_us(created);
  return bucket;
}

metadata::Version written_at(WallMicros time) {
  metadata::Version version;
  version.set_modified_us(time);
  return version;
}

repository::Row row_of(std::uint64_t manifest, std::uint64_t size) {
  repository::Row row;
  row.mutable_version()->set_size(size);
  row.add_extents()->set_manifest(manifest);
  return row;
}

TEST_CASE("converting a user's secrets keeps the count of sign-outs") {
  gateway::iam::User user;
  user.set_id("AIDA1");
  user.add_keys()->set_id("AKIA1");
  user.mutable_password()->set_verifier("verifier");
  gateway::iam::api::SignOuts sign_outs;
  sign_outs.set_count(7);
  metadata::Record record;
  record.set_key("iam/user/T1/ann");
  record.set_value(user.SerializeAsString() + sign_outs.SerializeAsString());
  REQUIRE(convert_account_secrets(record, [](std::string& secret, const std::string& owner) { secret += " of " + owner; }));
  REQUIRE(user.ParseFromString(record.value()));
  CHECK(user.keys(0).secret() == " of AKIA1");
  CHECK(user.password().verifier() == "verifier of AIDA1");
  REQUIRE(sign_outs.ParseFromString(record.value()));
  CHECK(sign_outs.count() == 7);
}

metadata::Record record_of(const gateway::iam::Tenant& tenant) {
  metadata::Record record;
  record.set_key(gateway::iam::tenant_record("T1"));
  record.set_value(tenant.SerializeAsString());
  return record;
}

TEST_CASE("a tenant that was being deleted comes back suspended") {
  gateway::iam::Tenant tenant;
  tenant.mutable_deletion()->set_by("root");
  metadata::Record record = record_of(tenant);
  Notes notes;
  withdraw_deletion(record, notes);
  REQUIRE(tenant.ParseFromString(record.value()));
  CHECK_FALSE(tenant.has_deletion());
  CHECK(tenant.suspended());
  CHECK(notes.size() == 1);
}

TEST_CASE("the restore of a tenant leaves out admin keys that were revoked later") {
  gateway::iam::Tenant tenant;
  Snapshot then, later;
  tenant.add_admin_keys()->mutable_key()->set_id("KEPT");
  *later.add_accounts() = record_of(tenant);
  tenant.add_admin_keys()->mutable_key()->set_id("REVOKED");
  *then.add_accounts() = record_of(tenant);
  CHECK(keep_common_credentials(then, later).size() == 1);
  REQUIRE(tenant.ParseFromString(then.accounts(0).value()));
  REQUIRE(tenant.admin_keys_size() == 1);
  CHECK(tenant.admin_keys(0).key().id() == "KEPT");
}

TEST_CASE("a restore leaves out LDAP settings that were changed later") {
  gateway::iam::Tenant tenant;
  Snapshot then, later;
  tenant.mutable_ldap()->set_user_filter("(uid=%s)");
  *then.add_accounts() = record_of(tenant);
  CHECK(keep_common_credentials(then, Snapshot(then)).empty());
  tenant.mutable_ldap()->set_user_filter("(&(uid=%s)(ou=staff))");
  *later.add_accounts() = record_of(tenant);
  CHECK(keep_common_credentials(then, later).size() == 1);
  REQUIRE(tenant.ParseFromString(then.accounts(0).value()));
  CHECK_FALSE(tenant.has_ldap());
}

gateway::iam::User restored_user(gateway::iam::User earlier, const gateway::iam::User& changed) {
  Snapshot then, later;
  then.add_accounts()->set_key(gateway::iam::entity_record("user", "T1", "ann"));
  *later.add_accounts() = then.accounts(0);
  then.mutable_accounts(0)->set_value(earlier.SerializeAsString());
  later.mutable_accounts(0)->set_value(changed.SerializeAsString());
  keep_common_credentials(then, later);
  REQUIRE(earlier.ParseFromString(then.accounts(0).value()));
  return earlier;
}

TEST_CASE("a user comes back disabled if its later limits cannot be added") {
  gateway::iam::User earlier;
  earlier.set_id("AIDA1");
  earlier.set_name("ann");
  earlier.mutable_openid()->set_name("ann@example.com");
  gateway::iam::User later = earlier;
  later.mutable_openid()->set_id("openid:first sign-in");
  later.add_tags()->set_key("team");
  CHECK_FALSE(restored_user(earlier, later).disabled());
  SECTION("a boundary") { later.set_boundary("arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"); }
  SECTION("another person") { later.mutable_openid()->set_name("eve@example.com"); }
  SECTION("a tag that a policy uses") {
    later.add_policies()->set_document(R"({"Statement":{"Effect":"Allow","Resource":"${aws:PrincipalTag/team}"}})");
  }
  CHECK(restored_user(earlier, later).disabled());
}

TEST_CASE("a directory can enable a restored user only if it was the one that disabled it") {
  gateway::iam::User active, suspended, locked;
  for (gateway::iam::User* const user : {&active, &suspended, &locked}) {
    user->set_name("ann");
    user->set_disabled(user != &active);
    user->set_disabled_by_directory(user == &suspended);
  }
  CHECK(restored_user(active, suspended).disabled_by_directory());
  CHECK_FALSE(restored_user(suspended, locked).disabled_by_directory());
  CHECK_FALSE(restored_user(locked, suspended).disabled_by_directory());
}

TEST_CASE("a restored user is no operator, and gets no reset links, if that was ended later") {
  gateway::iam::User earlier, later;
  earlier.set_name("ann");
  earlier.mutable_contact()->set_confirmed(true);
  later = earlier;
  earlier.set_is_operator(true);
  earlier.mutable_contact()->set_address("lost@example.com");
  const gateway::iam::User user = restored_user(earlier, later);
  CHECK_FALSE(user.is_operator());
  CHECK(user.contact().address().empty());
}

TEST_CASE("a snapshot of a newer format is refused") {
  Snapshot snapshot;
  snapshot.set_format(kSnapshotFormat + 1);
  CHECK(parse_snapshot(snapshot.SerializeAsString()).error().code == Errc::invalid);
  CHECK(parse_snapshot("").error().code == Errc::corrupt);
}

TEST_CASE("a destruction order spares what only has the same name") {
  Snapshot snapshot;
  SavedOrder& order = *snapshot.add_orders();
  order.set_tenant("acme");
  order.set_removed_us(100);
  const auto destroyed = [&] {
    Destroyed out;
    out.add(snapshot);
    return out;
  };
  CHECK(destroyed().covers(bucket_of("acme", 1, 50)));
  CHECK_FALSE(destroyed().covers(bucket_of("acme", 2, 150)));
  CHECK_FALSE(destroyed().covers(bucket_of("other", 3, 50)));

  order.set_bucket("photos");
  order.set_bucket_id(1);
  CHECK(destroyed().covers(bucket_of("acme", 1, 50)));
  CHECK_FALSE(destroyed().covers(bucket_of("acme", 4, 20)));

  order.set_object("cat");
  const metadata::Bucket bucket = bucket_of("acme", 1, 50);
  CHECK_FALSE(destroyed().covers(bucket));
  CHECK(destroyed().covers(bucket, "cat", written_at(60)));
  CHECK_FALSE(destroyed().covers(bucket, "cat", written_at(160)));
  CHECK_FALSE(destroyed().covers(bucket, "cats", written_at(60)));
  order.clear_removed_us();
  CHECK(destroyed().covers(bucket, "cat", written_at(160)));
}

TEST_CASE("a destroyed key takes only what was stored before its destruction") {
  Snapshot snapshot;
  snapshot.add_keys()->set_tenant("acme");
  snapshot.mutable_keys(0)->set_destroyed_us(100);
  Destroyed destroyed;
  destroyed.add(snapshot);
  metadata::Version version = written_at(60);
  CHECK(destroyed.covers(bucket_of("acme", 1, 50), "cat", version));
  CHECK_FALSE(destroyed.covers(bucket_of("other", 1, 50), "cat", version));
  version.set_class_since_us(160);  // imported later
  CHECK_FALSE(destroyed.covers(bucket_of("acme", 1, 50), "cat", version));
}

TEST_CASE("shared contents forget the smallest first") {
  SharedContents contents(2);
  CHECK_FALSE(contents.find_or_add("large", row_of(1, 90'000), 1));
  CHECK_FALSE(contents.find_or_add("small", row_of(2, 10'000), 2));
  CHECK_FALSE(contents.find_or_add("medium", row_of(3, 50'000), 3));
  CHECK(contents.find_or_add("copy", row_of(1, 90'000), 4)->version.key == "large");
  CHECK(contents.find_or_add("copy", row_of(3, 50'000), 5)->ticket == 3);
  CHECK_FALSE(contents.find_or_add("copy", row_of(2, 10'000), 6));
}

TEST_CASE("a copied policy names the new bucket and nothing else changes") {
  CHECK(
      rename_in_policy(R"(["arn:aws:s3:::a","arn:aws:s3::acme:a/a/*","arn:aws:s3:::a\/x","arn:aws:s3:::ab","a"])", "a", "new") ==
      R"(["arn:aws:s3:::new","arn:aws:s3::acme:new/a/*","arn:aws:s3:::new\/x","arn:aws:s3:::ab","a"])");
}

TEST_CASE("exact dates keep zones and fractions") {
  const auto again = [](std::string_view text) { return exact_date(parse_exact_date(text).value_or(0)); };
  CHECK(again("2026-12-18T21:15:44.1234567+01:00") == "2026-12-18T20:15:44.123456Z");
  CHECK(again(" 2026-12-18 21:15:44,5 ") == "2026-12-18T21:15:44.500000Z");
  CHECK(again("2026-12-18T21:15.5Z") == "2026-12-18T21:15:30.000000Z");
  CHECK(again("2026-12-18") == "2026-12-18T00:00:00.000000Z");
  CHECK_FALSE(parse_exact_date("2026-13-18"));
}

}  // namespace
}  // namespace gabion::backup::restore
