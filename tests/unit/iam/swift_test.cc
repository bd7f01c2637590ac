// What the accounts keep for the Swift API.
#include "tests/unit/iam/iam_world.h"

namespace gabion::test {
namespace {

struct SwiftAccountWorld : IamWorld {
  Result<void> append(Gateway& gateway, const std::string& text) {
    return run(gateway.accounts.change_swift(Context(), "default", [text](std::string& content) {
      content += text;
      return Result<void>();
    }));
  }
  Result<void> limit(const std::string& bucket, std::uint64_t bytes) {
    const iam::Limited what{iam::Limited::Kind::bucket, bucket};
    return run(here.accounts.set_limits(Context(), root(), what, [bytes](iam::Limits& limits) { limits.set_bytes(bytes); }));
  }
};

}  // namespace

TEST_CASE("the metadata of a Swift account is sealed, bounded, and known at once where it was changed") {
  SwiftAccountWorld w;
  REQUIRE(w.append(w.here, "first secret").has_value());
  CHECK(w.here.directory.swift_account("default").value().content == "first secret");
  REQUIRE(w.append(w.there, ", second").has_value());
  CHECK(w.there.directory.swift_account("default").value().content == "first secret, second");
  CHECK(w.metadata.store().dump().find("first secret") == std::string::npos);
  CHECK(w.append(w.here, std::string(64 * KiB, 'x')).error().code == Errc::too_large);
  CHECK(w.here.directory.swift_account("nobody").error().code == Errc::not_found);
}

TEST_CASE("account metadata and secrets of documents survive a new master key") {
  SwiftAccountWorld w;
  const auto seal = [&](Gateway& gateway, const std::string& secret) {
    return w.run(gateway.accounts.seal_secret(Context(), "default", secret, "photos"));
  };
  REQUIRE(w.append(w.here, "content").has_value());
  const std::string first = seal(w.here, "first key").value();
  CHECK(w.there.directory.open_secret("default", first, "photos").error().code == Errc::not_found);
  const std::string second = seal(w.there, "second key").value();

  const SecretKey next = SecretKey::random(w.world.rng());
  auto options = Gateway::directory_options(w.world, w.metadata, next);
  options.master = MasterKeys(std::vector{next, w.master});
  iam::Directory both(options);
  iam::Accounts rotating(Gateway::accounts_options(w.world, w.metadata, both, w.here.passwords));
  REQUIRE(w.run(rotating.seal_anew(Context())).has_value());

  Gateway after(w.world, w.metadata, next);
  REQUIRE(w.run(after.directory.catch_up(Context())).has_value());
  CHECK(after.directory.swift_account("default").value().content == "content");
  CHECK(after.directory.open_secret("default", first, "photos").value() == "first key");
  CHECK(after.directory.open_secret("default", second, "photos").value() == "second key");
  CHECK(after.directory.open_secret("default", first, "videos").error().code == Errc::denied);
}

TEST_CASE("any Swift container can have limits, apart from one whose name differs in case") {
  SwiftAccountWorld w;
  REQUIRE(w.limit("photos", 1).has_value());
  REQUIRE(w.limit("Photos", 2).has_value());
  CHECK(w.limit(std::string(252, 'x') + " :\xc3\xa4", 3).has_value());
  for (const std::string& bad : std::vector<std::string>{"", "a/b", "\xff", std::string(1, '\0'), std::string(257, 'x')}) {
    CHECK(w.limit(bad, 4).error().code == Errc::invalid);
  }
  const iam::TenantPtr tenant = w.run(w.there.accounts.tenant(Context(), "default")).value();
  REQUIRE(tenant->data().buckets.size() == 3);
  CHECK(tenant->data().buckets.find("photos")->limits().bytes() == 1);
  CHECK(tenant->data().buckets.find("Photos")->limits().bytes() == 2);
}

}  // namespace gabion::test
