// Where a node has its master key from, without a network.
#include <catch2/catch_test_macros.hpp>
#include <fstream>
#include <map>

#include "server/keys/secrets.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::serve {
namespace {

struct Node {
  Node() { disk = *PosixDisk::open_root(dir.path()); }
  Result<Secrets> load(bool create) {
    const auto getenv = [this](const char* name) -> const char* {
      const auto it = environment.find(name);
      return it == environment.end() ? nullptr : it->second.c_str();
    };
    return load_secrets({disk.get()}, create, rng, getenv);
  }
  const test::TempDir dir;
  std::unique_ptr<PosixDisk> disk;
  SeededRng rng{1};
  std::map<std::string, std::string> environment;
};

TEST_CASE("a text has one master key or more, each of 64 hexadecimal digits") {
  SeededRng rng(1);
  const std::vector<SecretKey> keys{SecretKey::random(rng), SecretKey::random(rng)};
  const auto parsed = parse_master_keys(" " + text_of(keys) + "\r\n");
  REQUIRE(parsed.has_value());
  CHECK(text_of(*parsed) == text_of(keys));
  for (const char* text : {"", " \n", "00", "not a key"}) CHECK(parse_master_keys(text).error().code == Errc::invalid);
}

TEST_CASE("a key that takes the place of another is found at the next start, on the drives and in the file that was given") {
  Node node;
  const auto made = node.load(true);
  REQUIRE(made.has_value());
  const SecretKey next = SecretKey::random(node.rng);
  REQUIRE(made->place->keep({node.disk.get()}, {next, made->master_key.current()}).has_value());
  CHECK(text_of(node.load(false)->master_key.all()) == text_of({next, made->master_key.current()}));

  const std::string file = node.dir.path() + "/given";
  std::ofstream(file) << text_of({next}) << "\n";
  node.environment["GABION_MASTER_KEY_FILE"] = file;
  const auto given = node.load(false);
  REQUIRE(given.has_value());
  const SecretKey last = SecretKey::random(node.rng);
  given->place->watch(ClusterId::random(node.rng), next);
  REQUIRE(given->place->keep({node.disk.get()}, {next, last}).has_value());
  REQUIRE(given->place->keep({node.disk.get()}, {last}).has_value());
  CHECK(text_of(node.load(false)->master_key.all()) == text_of({last}));
}

TEST_CASE("a drive that was away while the key was replaced does not bring the old one back") {
  Node away, there;
  const std::vector<Disk*> both{away.disk.get(), there.disk.get()};
  const auto nothing = [](const char*) -> const char* { return nullptr; };
  const auto made = load_secrets(both, true, there.rng, nothing);
  REQUIRE(made.has_value());
  const SecretKey next = SecretKey::random(there.rng);
  REQUIRE(made->place->keep({there.disk.get()}, {next}).has_value());
  CHECK(text_of(load_secrets(both, false, there.rng, nothing)->master_key.all()) == text_of({next}));
  CHECK(text_of(away.load(false)->master_key.all()) == text_of(made->master_key.all()));  // until the other is proven
  made->place->proven(both, {next});
  CHECK(text_of(away.load(false)->master_key.all()) == text_of({next}));
}

TEST_CASE("the key on a drive that was added is newer than that of one which was away") {
  Node away, there, added;
  const auto nothing = [](const char*) -> const char* { return nullptr; };
  const auto made = load_secrets({away.disk.get(), there.disk.get()}, true, there.rng, nothing);
  const SecretKey next = SecretKey::random(there.rng);
  REQUIRE(made.value().place->keep({there.disk.get()}, {next}).has_value());
  REQUIRE(copy_secrets(*added.disk, there.load(false).value(), {there.disk.get()}).has_value());
  const auto found = load_secrets({away.disk.get(), added.disk.get()}, false, there.rng, nothing);
  CHECK(text_of(found.value().master_key.all()) == text_of({next}));
}

TEST_CASE("a key in the environment is for its operator to replace") {
  Node node;
  const SecretKey key = SecretKey::random(node.rng);
  node.environment["GABION_MASTER_KEY"] = text_of({key});
  const auto loaded = node.load(true);
  REQUIRE(loaded.has_value());
  CHECK(loaded->place->keep({node.disk.get()}, {key}).has_value());
  CHECK(loaded->place->keep({node.disk.get()}, {SecretKey::random(node.rng)}).error().code == Errc::denied);
}

}  // namespace
}  // namespace gabion::serve
