#include "server/process/services.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <cstdio>
#include <fstream>

#include "common/log.h"
#include "tests/support/helpers/temp_dir.h"
#include "tests/support/sim/sim.h"

namespace gabion::serve {
namespace {

struct NamedServices {
  // A service is named by one letter. `told` gets it when its stop begins, and `stopped` when that ends.
  void add(char name, Phase phase, int stop_seconds = 0) {
    const auto start = [this, name]() -> Result<void> {
      if (name == failing) return Error(Errc::unavailable, "the port is in use");
      started += name;
      return {};
    };
    const auto stop = [this, name, stop_seconds]() -> task<void> {
      told += name;
      co_await world.clock().sleep(std::chrono::seconds(stop_seconds));
      stopped += name;
    };
    services.add({std::string("service-") + name, phase, {}, start, stop});
  }

  sim::SimWorld world{1};
  MetricsRegistry registry;
  Services services{world.clock(), registry};
  char failing = 0;
  std::string started, told, stopped;
};

std::string warnings_of(const std::function<void()>& action) {
  const test::TempDir folder;
  const std::string path = folder.path() + "/log";
  std::FILE* const file = std::fopen(path.c_str(), "w");
  const int kept = ::dup(STDERR_FILENO);
  ::dup2(::fileno(file), STDERR_FILENO);
  log::set_level(log::Level::warn);
  action();
  ::dup2(kept, STDERR_FILENO);
  ::close(kept);
  (void)std::fclose(file);
  std::ifstream written(path);
  return {std::istreambuf_iterator<char>(written), {}};
}

}  // namespace

TEST_CASE("when a service fails to start, exactly those before it stop: by phase, and in reverse within a phase") {
  const std::string names = "abcdefgh", order_of_stopping = "hgfbdeca";
  NamedServices w;
  w.failing = GENERATE(range('a', 'j'));  // 'i' is a start that succeeds
  w.add('a', Phase::metadata);
  w.add('b', Phase::front);
  w.add('c', Phase::data);
  w.add('d', Phase::leading);
  w.add('e', Phase::data);
  w.add('f', Phase::front);
  w.add('g', Phase::clients);
  w.add('h', Phase::waits);
  CHECK(w.services.start().has_value() == (w.failing == 'i'));
  CHECK(w.started == names.substr(0, names.find(w.failing)));
  w.world.run(w.services.stop());
  std::string expected = order_of_stopping;
  std::erase_if(expected, [&](char name) { return name >= w.failing; });
  CHECK(w.stopped == expected);
}

TEST_CASE("services start once, and one that was only added is not stopped") {
  NamedServices w;
  w.add('a', Phase::data);
  REQUIRE(w.services.start());
  w.add('b', Phase::data);
  REQUIRE(w.services.start());
  w.add('c', Phase::data);
  w.world.run(w.services.stop());
  CHECK(w.started == "ab");
  CHECK(w.stopped == "ba");
}

TEST_CASE("the hand-over waits for what needs the leader, and not for what moves data") {
  NamedServices w;
  w.add('d', Phase::data);
  w.add('m', Phase::moving, 8);
  w.add('h', Phase::hand_over);
  w.add('k', Phase::leading, 4);
  w.add('l', Phase::leading, 5);
  REQUIRE(w.services.start());
  w.world.run(w.services.stop());
  CHECK(w.told.substr(3) == "hd");
  CHECK(w.stopped == "klhmd");
}

TEST_CASE("the log names a service that takes over ten seconds to stop") {
  NamedServices w;
  w.add('a', Phase::front, 9);
  w.add('b', Phase::front, 11);
  w.add('c', Phase::moving, 3600);
  REQUIRE(w.services.start());
  const std::string logged = warnings_of([&] { w.world.run(w.services.stop()); });
  CHECK(logged.find("service-a") == std::string::npos);
  CHECK(logged.find("service-b") != std::string::npos);
  CHECK(logged.find("service-c") != std::string::npos);
}

}  // namespace gabion::serve
