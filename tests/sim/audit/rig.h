// An audit log on simulated disks, and what is asked of it.
#pragma once

#include <catch2/catch_test_macros.hpp>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/text.h"
#include "gateway/audit/log.h"
#include "tests/support/sim/sim.h"

namespace gabion::gateway::audit::test {

inline SecretKey master() {
  SeededRng rng(3);
  return SecretKey::random(rng);
}

struct Rig {
  explicit Rig(std::uint64_t seed, int disk_count = 1) : world(seed) {
    for (int i = 0; i < disk_count; ++i) disks.push_back(std::make_unique<sim::SimDisk>(world.rng()));
    options.node = NodeId{1};
    options.strict = true;
  }
  ~Rig() { close(); }

  void open() {
    log = std::make_unique<Log>(options, disks_from(0), key, world.executor(), world.clock());
    log->start();
    use_disks_from(0);
  }
  LogDisks disks_from(std::size_t first) const {
    LogDisks out;
    for (std::size_t i = first; i < disks.size(); ++i) out.staying.push_back(disks[i].get());
    out.copies = 3;
    return out;
  }
  void use_disks_from(std::size_t first) { log->use_disks(disks_from(first), world.executor()); }
  void set_key() { options.keeping.key.set(master(), world.rng()); }
  void close() {
    if (log) world.run(log->stop());
    log.reset();
  }
  sim::SimDisk& disk() { return *disks.front(); }

  static Event event(const std::string& name) {
    Event out;
    out.type = "s3";
    out.key = name;
    return out;
  }
  void record(const std::string& name) { log->record(event(name)); }
  bool record_durably(const std::string& name) {
    std::set<std::string> durable;
    world.run(record_into(name, durable));
    return !durable.empty();
  }
  task<void> record_into(std::string name, std::set<std::string>& durable) {
    const Event one = event(name);
    const auto done = co_await log->record_durably(std::span(&one, 1));
    if (done) durable.insert(name);
  }

  std::vector<std::string> lines(std::size_t page_bytes = 4096) {
    std::vector<std::string> out;
    Cursor cursor;
    for (;;) {
      const auto page = log->read(cursor, page_bytes);
      REQUIRE(page.has_value());
      if (page->lines.empty()) return out;
      for (const std::string_view line : split(page->lines, '\n')) {
        if (!line.empty()) out.emplace_back(line);
      }
      cursor = page->next;
    }
  }
  std::set<std::string> keys() {
    std::set<std::string> out;
    for (const std::string& line : lines()) {
      if (const auto name = find_text(line, "key")) out.emplace(*name);
    }
    return out;
  }
  Verdict verify(const std::vector<std::string>& known = {}) {
    Verifier verifier(key.public_key(), known, Verifier::Extent::whole);
    for (const std::string& line : lines()) verifier.add(line);
    return verifier.finish();
  }

  sim::SimWorld world;
  std::vector<std::unique_ptr<sim::SimDisk>> disks;
  LogOptions options;
  const SigningKey key{master(), ClusterId{}};
  std::unique_ptr<Log> log;
};

}  // namespace gabion::gateway::audit::test
