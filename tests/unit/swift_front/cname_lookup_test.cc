// Aliases are followed within bounds, cached, and kept while DNS fails.
#include "gateway/swift/web/cname_lookup.h"

#include <map>

#include "tests/unit/swift_front/front_world.h"

namespace gabion::test {
namespace {

struct AliasWorld : IamWorld {
  task<Result<std::optional<net::Cname>>> query(std::string name) {
    ++queries;
    co_await world.clock().sleep(10ms);
    if (fails) co_return Error(Errc::unavailable, "timeout");
    co_return aliases.contains(name) ? std::optional(net::Cname{aliases[name], 60s}) : std::nullopt;
  }
  std::string resolve(const std::string& host) {
    const front::CnameLookup::IsTarget is_target = [](std::string_view name) { return name.ends_with(".swift.test"); };
    if (lookup.needs_lookup(host)) run(lookup.look_up(host, is_target));
    return lookup.target_of(host);
  }

  std::map<std::string, std::string> aliases{
      {"www.acme.test", "cdn.test"}, {"cdn.test", "site.acme.swift.test"}, {"loop.test", "loop.test"}};
  int queries = 0;
  bool fails = false;
  front::CnameLookup lookup{world.clock(), std::bind_front(&AliasWorld::query, this)};
};

}  // namespace

TEST_CASE("a chain of aliases is cached for its lifetime, and beyond it while DNS fails") {
  AliasWorld w;
  CHECK(w.resolve("WWW.acme.test:9000") == "site.acme.swift.test");
  CHECK(w.resolve("www.acme.test") == "site.acme.swift.test");
  CHECK(w.queries == 2);
  w.aliases.clear();
  w.fails = true;
  w.world.run_for(61s);
  CHECK(w.resolve("www.acme.test") == "site.acme.swift.test");
  w.fails = false;
  w.world.run_for(11s);
  CHECK(w.resolve("www.acme.test").empty());
}

TEST_CASE("addresses and malformed hosts cause no query, and a loop of aliases ends") {
  AliasWorld w;
  for (const char* host : {"", "localhost", "127.0.0.1:9000", "[::1]:9000", "a b.test", "a\\046.test"})
    CHECK(w.resolve(host).empty());
  CHECK(w.queries == 0);
  CHECK(w.resolve("loop.test").empty());
  CHECK(w.queries == front::CnameLookup::kDepthMax);
}

TEST_CASE("concurrent requests for one alias share its lookup") {
  AliasWorld w;
  const auto one = [&]() -> task<std::string> {
    co_await w.lookup.look_up("cdn.test", [](std::string_view) { return true; });
    co_return w.lookup.target_of("cdn.test");
  };
  std::vector<task<std::string>> requests;
  requests.reserve(50);
  for (int i = 0; i < 50; ++i) requests.push_back(one());
  CHECK(w.run(gather(std::move(requests))) == std::vector<std::string>(50, "site.acme.swift.test"));
  CHECK(w.queries == 1);
}

}  // namespace gabion::test
