// Reads below a shared folder when another folder has just taken its place. Between real requests that moment is too short to
// hit.
#include "gateway/links/subtree.h"

#include <catch2/catch_test_macros.hpp>
#include <string>

#include "tests/support/sim/s3_world.h"

namespace gabion::test {
namespace {

namespace links = gateway::links;
namespace objects = gateway::objects;

class RootCall final : public objects::Call {
 public:
  RootCall() : Call(Context()) { identity = gateway::iam::root_of("acme", "default"); }
  objects::Transport transport() const override { return {}; }
  objects::Summary summary() const override { return {}; }
  objects::AccessDetails access_details() const override { return {}; }
};

// "a/s/" is shared. "b/s/" has the same names.
struct TwinTrees {
  TwinTrees() {
    objects::NewDisk disk;
    disk.name = "team";
    RootCall creation;
    REQUIRE(sim.run(s3.layer.disks.create(creation, disk)).has_value());
    REQUIRE(sim.run(s3.layer.disks.open(call, {"acme", "team"})).has_value());
    REQUIRE(s3.put("/team/a/s/d/f", "inside").status == 200);
    REQUIRE(s3.put("/team/b/s/d/f", "outside").status == 200);
    top = find("a/s/");
  }
  objects::Entry find(const std::string& path) {
    return sim.run(s3.layer.trees.find(call, objects::NodeRef::by_path(path))).value();
  }
  void move(const std::string& from, const std::string& to) {
    objects::Move wanted;
    wanted.from = from;
    wanted.to = to;
    REQUIRE(sim.run(s3.layer.trees.move(call, wanted)).has_value());
  }
  void swap() {
    move("a/", "c/");
    move("b/", "a/");
    move("c/", "b/");
  }

  sim::SimWorld sim{1};
  S3World s3;
  RootCall call;
  objects::Entry top;
};

template <class T>
bool must_repeat(const objects::Outcome<T>& outcome) {
  return !outcome && outcome.error().code == &links::kMovedMeanwhile;
}

}  // namespace

TEST_CASE("a path does not lead into the folder that has taken the shared one's place") {
  TwinTrees w;
  CHECK(w.sim.run(links::find_below(w.s3.layer, w.call, w.top, "d/f")).value().state().size() == 6);
  w.swap();
  CHECK(must_repeat(w.sim.run(links::find_below(w.s3.layer, w.call, w.top, "d/f"))));
  CHECK(must_repeat(w.sim.run(links::find_below(w.s3.layer, w.call, w.top, "d"))));
  const auto outside =
      w.sim.run(links::find_node_below(w.s3.layer, w.call, w.top.state().node(), w.find("a/s/d/f").state().node()));
  CHECK((!outside && outside.error().code == &gateway::s3::kNoSuchKey));
}

TEST_CASE("what was found is not read after it has changed places") {
  TwinTrees w;
  const objects::Entry file = w.find("a/s/d/f"), folder = w.find("a/s/d/");
  const auto open = [&] {
    return w.sim.run(links::open_in_place(w.s3.layer, w.call, file.state().node(), file.state().revision(), file.path()));
  };
  const auto list = [&] {
    return w.sim.run(links::list_in_place(w.s3.layer, w.call, folder.state().node(), folder.state().parent(), folder.path(), {}));
  };
  CHECK((open().has_value() && list().has_value()));
  w.swap();
  CHECK(must_repeat(open()));
  CHECK(must_repeat(list()));
  // At its old path again, but in the other tree.
  w.move("a/s/d/", "a/s/e/");
  w.move("b/s/d/", "a/s/d/");
  CHECK(must_repeat(list()));
}

}  // namespace gabion::test
