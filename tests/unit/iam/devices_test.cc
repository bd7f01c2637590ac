// Device keys, and what identities tell disks about their users.
#include "gateway/iam/names.h"
#include "tests/unit/iam/iam_world.h"

namespace gabion::test {
namespace {

struct DeviceWorld : IamWorld {
  Result<iam::NewKey> add_device(const iam::IdentityPtr& user, const std::string& name, WallMicros password_us = 0) {
    return run(here.accounts.create_device(Context(), user, name, password_us));
  }
};

}  // namespace

TEST_CASE("a device is its user with the user's groups, narrowed, also after a rotation") {
  DeviceWorld w;
  auto& accounts = w.here.accounts;
  const iam::NewKey own = w.make_user("bob");
  const iam::IdentityPtr bob = w.who(own.id);
  const std::string first = w.add_device(bob, "laptop").value().id;
  const std::string second = w.run(accounts.renew_key(Context(), w.root(), first)).value().id;
  const std::string staff = w.run(accounts.create_group(Context(), w.root(), iam::NewEntity("staff"))).value().id();
  REQUIRE(w.run(accounts.add_to_group(Context(), w.root(), "staff", "bob")).has_value());
  for (const std::string& key : {own.id, first, second}) {
    CHECK(w.who(key)->id == bob->id);
    CHECK(w.who(key)->groups == std::vector{staff});
    CHECK(w.who(key)->device == (key != own.id));
    CHECK(w.who(key)->session.empty() == (key == own.id));
  }
  REQUIRE(w.run(accounts.remove_from_group(Context(), w.root(), "staff", "bob")).has_value());
  CHECK(w.who(first)->groups.empty());
}

TEST_CASE("a user has at most 50 devices, which leave room for other keys") {
  DeviceWorld w;
  const iam::IdentityPtr bob = w.who(w.make_user("bob").id);
  for (std::size_t i = 0; i < iam::kDevicesMax; ++i) REQUIRE(w.add_device(bob, "phone").has_value());
  CHECK(w.add_device(bob, "phone").error().code == Errc::too_large);
  CHECK(w.run(w.here.accounts.create_key(Context(), w.root(), "bob", "", "")).has_value());
}

TEST_CASE("no device is made with a replaced password, for a user's successor, or with a bad name") {
  DeviceWorld w;
  const iam::IdentityPtr bob = w.who(w.make_user("bob").id);
  CHECK(w.add_device(bob, "laptop", 1).error().code == Errc::denied);
  for (const std::string& name : {std::string(), std::string("a\nb"), std::string("\xff"), std::string(129, 'x')}) {
    CHECK(w.add_device(bob, name).error().code == Errc::invalid);
  }
  REQUIRE(w.run(w.here.accounts.delete_user(Context(), w.root(), "bob", iam::Accounts::Belongings::remove)).has_value());
  w.make_user("bob");
  CHECK(w.add_device(bob, "laptop").error().code == Errc::denied);
}

TEST_CASE("a master key rotation reseals more devices than one command can hold") {
  DeviceWorld w;
  std::vector<std::string> devices;
  for (int i = 0; i < 45; ++i) {
    const std::string name = "user" + std::to_string(i);
    const iam::IdentityPtr user = w.who(w.make_user(name).id);
    const iam::NewKey device = w.add_device(user, std::string(iam::kDeviceNameMax, 'x')).value();
    devices.push_back(device.id);
    // Copies stand in for 49 more sign-ins.
    const iam::Accounts::Edit multiply = [&](iam::TenantData& data) {
      iam::User& owner = *data.users.edit(name);
      const iam::AccessKey key = owner.keys(1);
      for (std::size_t n = 1; n < iam::kDevicesMax; ++n) *owner.add_keys() = key;
      return Result<void>();
    };
    REQUIRE(w.run(w.here.accounts.change(Context(), w.root(), multiply)).has_value());
  }
  std::size_t bytes = 0;
  const iam::TenantPtr tenant = w.here.directory.tenant("default");
  for (const auto& [name, user] : tenant->data().users.all()) bytes += user->ByteSizeLong();
  REQUIRE(bytes > MiB);

  const SecretKey next = SecretKey::random(w.world.rng());
  auto options = Gateway::directory_options(w.world, w.metadata, next);
  options.master = MasterKeys(std::vector{next, w.master});
  iam::Directory both(options);
  iam::Accounts rotating(Gateway::accounts_options(w.world, w.metadata, both, w.here.passwords));
  REQUIRE(w.run(rotating.seal_anew(Context())).has_value());
  Gateway after(w.world, w.metadata, next);
  for (const std::string& device : devices) CHECK(w.who(after, device) != nullptr);
}

}  // namespace gabion::test
