// Two gateways over one metadata service in memory, in simulated time.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "gateway/iam/accounts.h"
#include "gateway/iam/passwords.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

namespace iam = gateway::iam;

inline constexpr const char* kAllowAll = R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}})";
inline constexpr const char* kAllowReading =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]})";
inline constexpr const char* kTrustAll =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]})";
inline constexpr const char* kAdministrator = "arn:aws:iam::aws:policy/AdministratorAccess";

struct Gateway {
  Gateway(sim::SimWorld& world, metadata::Metadata& metadata, SecretKey master)
      : directory(directory_options(world, metadata, master)),
        passwords(world.executor(), world.clock(), world.rng(), 4),
        accounts(accounts_options(world, metadata, directory, passwords)) {}

  static iam::Directory::Options directory_options(sim::SimWorld& world, metadata::Metadata& metadata, SecretKey master) {
    iam::Directory::Options options;
    options.metadata = &metadata;
    options.master = master;
    options.root_key = "ROOT";
    options.root_secret = "secret of root";
    options.clock = &world.clock();
    options.executor = world.executor();
    return options;
  }
  static iam::Accounts::Options accounts_options(sim::SimWorld& world, metadata::Metadata& metadata, iam::Directory& directory,
                                                  iam::Passwords& passwords) {
    iam::Accounts::Options options;
    options.passwords = &passwords;
    options.metadata = &metadata;
    options.directory = &directory;
    options.clock = &world.clock();
    options.rng = &world.rng();
    return options;
  }

  iam::Directory directory;
  iam::Passwords passwords;
  iam::Accounts accounts;
};

class IamWorld {
 public:
  IamWorld() { raise_to_newest_level(metadata); }

  template <class T>
  T run(task<T> work) {
    return world.run(std::move(work));
  }
  // Who signs with the key at a gateway that has just caught up; nullptr: nobody.
  iam::IdentityPtr who(Gateway& gateway, const std::string& key) {
    REQUIRE(run(gateway.directory.catch_up(Context())).has_value());
    const auto credential = gateway.directory.find(key, "");
    return credential ? credential->identity : nullptr;
  }
  iam::IdentityPtr who(const std::string& key) { return who(there, key); }
  iam::Actor root(const std::string& tenant = "default") const { return {operator_, tenant}; }
  // A user with a key, and policies that allow him everything.
  iam::NewKey make_user(const std::string& name, const std::string& boundary = "") {
    iam::NewEntity user(name);
    user.boundary = boundary;
    REQUIRE(run(here.accounts.create_user(Context(), root(), user)).has_value());
    const iam::Holder holder{iam::Holder::Kind::user, name};
    REQUIRE(run(here.accounts.attach_policy(Context(), root(), holder, kAdministrator)).has_value());
    return run(here.accounts.create_key(Context(), root(), name, "", "")).value();
  }
  iam::Actor as(const std::string& key) { return iam::Actor(who(here, key)); }

  sim::SimWorld world{1};
  MemoryMetadata metadata{world.clock()};
  SecretKey master = SecretKey::random(world.rng());
  Gateway here{world, metadata, master}, there{world, metadata, master};

 private:
  const iam::IdentityPtr operator_ = iam::root_of("default");
};

}  // namespace gabion::test
