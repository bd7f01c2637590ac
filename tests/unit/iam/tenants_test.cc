// Tenants come, are suspended and go, and nobody comes under an old name.
#include "gateway/iam/names.h"
#include "gateway/iam/record_names.h"
#include "iam_world.h"

namespace gabion::test {
namespace {

metadata::Outcome make_bucket(IamWorld& w, const std::string& name, const iam::Identity& owner) {
  metadata::Command command;
  command.mutable_create_bucket()->set_name(name);
  command.mutable_create_bucket()->set_owner(owner.tenant);
  command.mutable_create_bucket()->set_account(iam::owner_record(owner.account));
  return w.metadata.apply(std::move(command)).outcome();
}

}  // namespace

TEST_CASE("a tenant begins with a key of its root, which does not operate the cluster") {
  IamWorld w;
  auto& accounts = w.here.accounts;
  const auto key = w.run(accounts.create_tenant(Context(), w.root().by, "acme")).value();
  const auto root = w.who(key.id);
  REQUIRE(root != nullptr);
  CHECK(root->kind == iam::Identity::Kind::root);
  CHECK(root->arn == "arn:aws:iam::acme:root");
  CHECK(!root->operates);
  CHECK(w.run(accounts.create_tenant(Context(), w.root().by, "acme")).error().code == Errc::already_exists);
  CHECK(w.run(w.there.accounts.create_tenant(Context(), w.root().by, "Acme")).error().code == Errc::invalid);
  CHECK(w.run(accounts.create_tenant(Context(), w.root().by, "default")).error().code == Errc::already_exists);
  CHECK(w.run(accounts.create_tenant(Context(), root, "other")).error().code == Errc::denied);
  CHECK(w.run(accounts.create_user(Context(), iam::Actor(root), iam::NewEntity("bob"))).has_value());
  CHECK(w.run(accounts.create_user(Context(), {root, "default"}, iam::NewEntity("eve"))).error().code == Errc::denied);
}

TEST_CASE("nobody of a suspended tenant is let in") {
  IamWorld w;
  auto& accounts = w.here.accounts;
  const auto key = w.run(accounts.create_tenant(Context(), w.root().by, "acme")).value();
  CHECK(w.run(accounts.create_user(Context(), w.root("acme"), iam::NewEntity("bob"))).has_value());
  const auto bob = w.run(accounts.create_key(Context(), w.root("acme"), "bob", "", "")).value();
  CHECK(w.who(bob.id) != nullptr);
  CHECK(w.run(accounts.set_tenant_state(Context(), w.root().by, "acme", iam::TenantState::suspended)).has_value());
  CHECK(w.who(bob.id) == nullptr);
  CHECK(w.who(key.id) == nullptr);
  CHECK(w.run(accounts.set_tenant_state(Context(), w.root().by, "acme", iam::TenantState::active)).has_value());
  CHECK(w.who(bob.id) != nullptr);
  CHECK(w.run(accounts.set_tenant_state(Context(), w.root().by, "default", iam::TenantState::suspended))
            .error().code == Errc::invalid);
}

TEST_CASE("a tenant with buckets is not deleted, and nobody gets the name of one that was") {
  IamWorld w;
  auto& accounts = w.here.accounts;
  const auto key = w.run(accounts.create_tenant(Context(), w.root().by, "acme")).value();
  const auto former = w.who(key.id);
  CHECK(w.run(accounts.create_user(Context(), w.root("acme"), iam::NewEntity("bob"))).has_value());
  const auto bob = w.run(accounts.create_key(Context(), w.root("acme"), "bob", "", "")).value();
  CHECK(make_bucket(w, "acme:photos", *former) == metadata::APPLIED);
  CHECK(w.run(accounts.delete_tenant(Context(), w.root().by, "acme")).error().code == Errc::conflict);
  CHECK(w.who(bob.id) != nullptr);

  metadata::Command remove;
  remove.mutable_delete_bucket()->set_name("acme:photos");
  w.metadata.apply(remove);
  CHECK(w.run(accounts.delete_tenant(Context(), w.root().by, "acme")).has_value());
  CHECK(w.who(key.id) == nullptr);
  CHECK(w.who(bob.id) == nullptr);
  CHECK(w.run(accounts.delete_tenant(Context(), w.root().by, "acme")).error().code == Errc::not_found);

  // Others may still name it in their policies.
  CHECK(w.run(w.there.accounts.create_tenant(Context(), w.root().by, "acme")).error().code == Errc::already_exists);
  // Requests that were on their way.
  CHECK(w.run(accounts.create_user(Context(), iam::Actor(former), iam::NewEntity("eve"))).error().code == Errc::not_found);
  CHECK(make_bucket(w, "acme:late", *former) == metadata::STALE);
}

TEST_CASE("a large tenant goes in several steps, and leaves no record") {
  IamWorld w;
  auto& accounts = w.here.accounts;
  CHECK(w.run(accounts.create_tenant(Context(), w.root().by, "acme")).has_value());
  for (int part = 0; part < 3; ++part) {
    CHECK(w.run(accounts.change(Context(), w.root("acme"), [&](iam::TenantData& data) {
      for (int i = 0; i < 700; ++i) {
        iam::User user;
        user.set_name("user" + std::to_string(part * 700 + i));
        user.set_id(user.name());
        data.users.put(std::move(user));
      }
      return Result<void>();
    })).has_value());
  }
  CHECK(w.run(accounts.delete_tenant(Context(), w.root().by, "acme")).has_value());
  const auto left = w.run(w.metadata.records(Context(), {}, 10'000)).value();
  REQUIRE(left.records.size() == 2);
  for (const auto& record : left.records) {
    CHECK((record.key() == iam::kTenantsRecord || record.key() == iam::gone_record("acme")));
  }
}

}  // namespace gabion::test
