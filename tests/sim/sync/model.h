// What the simulated server and the simulated folders share: a small tree whose file contents are numbers, time and chance.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "client/sync/node.h"
#include "common/clock.h"
#include "common/text.h"

namespace gabion::sync::sim {

// Every version that a user writes has a number of its own.
using Token = int;
inline constexpr Token kGarbage = -1;  // what a power cut leaves of data that was not flushed
using Number = int;
inline constexpr Number kTop = 0;
inline constexpr Number kNone = -1;

struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Ends a client's process.
struct Crash {};

inline void require(bool condition, const char* invariant) {
  if (!condition) throw Violation(invariant);
}

struct Node {
  Number number = kTop;
  Number parent = kNone;
  std::string name;
  Kind kind = Kind::folder;
  Token token = 0;
  Stamp stamp;

  // On the server
  std::string id;
  int revision = 0;
  int content = 0;
  bool has_digest = true;
  std::size_t position = 0;  // of the feed, after its last change
};

struct Leaf {
  Kind kind;
  Token token;
  bool executable;
  auto operator<=>(const Leaf&) const = default;
};
using Picture = std::map<std::string, Leaf>;

struct Nodes {
  std::vector<Node> all{Node()};
  bool pictures_executable = true;

  Node* find(Number number) {
    const auto found = std::ranges::find(all, number, &Node::number);
    return found == all.end() ? nullptr : &*found;
  }
  Node* at(Number parent, std::string_view name) {
    const auto found = std::ranges::find_if(all, [&](const Node& node) { return node.parent == parent && node.name == name; });
    return found == all.end() ? nullptr : &*found;
  }
  // Another node that has the name in any case.
  Node* namesake(Number parent, std::string_view name, Number self = kNone) {
    const auto found = std::ranges::find_if(all, [&](const Node& node) {
      return node.parent == parent && node.number != self && equals_ignoring_case(node.name, name);
    });
    return found == all.end() ? nullptr : &*found;
  }
  Node* resolve(std::string_view path) {
    Node* node = find(kTop);
    while (node != nullptr && !path.empty()) {
      const std::size_t end = std::min(path.find('/'), path.size());
      node = at(node->number, path.substr(0, end));
      path.remove_prefix(std::min(end + 1, path.size()));
    }
    return node;
  }
  bool has_children(Number number) const { return std::ranges::find(all, number, &Node::parent) != all.end(); }
  bool is_within(Number number, Number ancestor) {
    while (number != kNone && number != ancestor) number = find(number)->parent;
    return number == ancestor;
  }
  std::string path(const Node& node) { return node.parent <= kTop ? node.name : path(*find(node.parent)) + "/" + node.name; }
  void erase(Number number) {
    std::erase_if(all, [&](const Node& node) { return node.number == number; });
  }
  Picture picture() {
    Picture out;
    for (const Node& node : all) {
      if (node.number != kTop)
        out.emplace(path(node), Leaf{node.kind, node.token, pictures_executable && node.stamp.attributes.executable});
    }
    return out;
  }
};

// A tree as its user changes it. The caller has checked that each change is possible.
class Replica {
 public:
  virtual ~Replica() = default;
  virtual void create(Number parent, const std::string& name, Kind kind, Token token) = 0;
  enum class How { in_place, by_rename, keeping_time };
  virtual void write(Number file, Token token, How how) = 0;
  virtual void set_attributes(Number file, Attributes attributes) = 0;
  virtual void move(Number node, Number parent, const std::string& name) = 0;
  virtual void remove(Number node) = 0;

  Nodes nodes;
};

class Environment final : public Clock {
 public:
  explicit Environment(std::uint64_t seed) : state_(seed * 0xD1342543DE82EF95ull) {}

  TimePoint now() const override { return TimePoint(elapsed += Duration(1)); }
  WallMicros wall() const override { return 1'800'000'000'000'000 + static_cast<WallMicros>(elapsed.count() / 1000); }
  task<void> sleep(Duration) override { throw Violation("the engine never sleeps"); }
  std::int64_t wall_ns() const { return static_cast<std::int64_t>(wall()) * 1000; }

  // SplitMix64
  std::size_t below(std::size_t bound) {
    std::uint64_t z = state_ += 0x9E3779B97F4A7C15ull;
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9ull;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBull;
    return ((z >> 32) * bound) >> 32;
  }
  bool chance(unsigned percent) { return percent != 0 && below(100) < percent; }

  // Before and after everything that a client does, a user may act and the client may crash.
  void interrupt() {
    if (chance(faults.interference)) user();
    if (faults.crashes > 0 && chance(faults.crash)) {
      --faults.crashes;
      throw Crash();
    }
  }

  // In percent.
  struct Faults {
    unsigned interference = 0;
    unsigned crash = 0;
    int crashes = 0;  // that are left
    unsigned network = 0;
    unsigned lost_event = 0;
    unsigned full = 0;
    unsigned open_file = 0;  // on Windows
  } faults;
  std::function<void()> user;
  Number numbers = 0;  // the last that any replica has given to a node
  std::function<void(const std::string&)> trace;
  mutable Duration elapsed = std::chrono::hours(1);
  // Without inode numbers, nothing shows that two files of one size and time were swapped.
  bool sizes_repeat = true;

 private:
  std::uint64_t state_;
};

}  // namespace gabion::sync::sim
