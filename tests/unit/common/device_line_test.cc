#include "common/disk/device_line.h"

#include <catch2/catch_test_macros.hpp>
#include <future>
#include <optional>

namespace gabion {
namespace {

std::future<void> write_patiently(DeviceLine& line) {
  return std::async(std::launch::async, [&line] { const DeviceLine::Place place(line, DeviceLine::Kind::patient); });
}

bool ends_within(std::future<void>& work, int milliseconds) {
  return work.wait_for(std::chrono::milliseconds(milliseconds)) == std::future_status::ready;
}

TEST_CASE("a patient writer waits for the one before him, and for a sync that came later") {
  DeviceLine line(std::chrono::minutes(1));
  std::optional<DeviceLine::Place> before(std::in_place, line, DeviceLine::Kind::patient);
  auto writer = write_patiently(line);
  CHECK(!ends_within(writer, 20));
  std::optional<DeviceLine::Place> sync(std::in_place, line, DeviceLine::Kind::urgent);
  before.reset();
  CHECK(!ends_within(writer, 20));
  sync.reset();
  CHECK(ends_within(writer, 30'000));
}

TEST_CASE("a sync that hangs keeps no writer for ever") {
  DeviceLine line;
  const DeviceLine::Place sync(line, DeviceLine::Kind::urgent);
  auto writer = write_patiently(line);
  CHECK(ends_within(writer, 30'000));
}

}  // namespace
}  // namespace gabion
