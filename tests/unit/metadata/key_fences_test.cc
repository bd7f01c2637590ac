// No command brings in a data key under a version that is fenced off, in no group.
#include "metadata/wrapped_keys.h"
#include "tests/unit/metadata/group_machine.h"

namespace gabion::metadata::test {
namespace {

constexpr std::string_view kFencedKey = "0123456789abcdef";

std::string under_version(std::uint32_t version, std::string_view key = kFencedKey, char kind = kWrappedById) {
  std::string number(sizeof version, '\0');
  store_le(number.data(), version);
  return kind + std::string(key) + number + "sealed";
}

Command fence_before(std::uint32_t oldest) {
  Command command;
  FenceKeys::Fence& fence = *command.mutable_fence_keys()->add_fences();
  fence.set_key(std::string(kFencedKey));
  fence.set_oldest(oldest);
  return command;
}

Command put_wrapped(const std::string& key, const std::string& wrapped) {
  Command command = put_blocks(1, key, key, 1000);
  command.mutable_put_object()->mutable_manifest()->set_wrapped_key(wrapped);
  return command;
}

Command keep_wrapped(const std::string& wrapped) {
  Command command;
  KeepBlock& block = *command.mutable_keep_block();
  block.set_bucket(1);
  block.set_key("kept");
  block.set_write(std::string(16, 'w'));
  block.set_fingerprint(std::string(32, 'f'));
  block.set_domain("acme");
  block.set_length(1000);
  *block.mutable_manifest() = put_wrapped("kept", wrapped).put_object().manifest();
  return command;
}

}  // namespace

TEST_CASE("whatever brings a data key is refused behind the fence, and taken at it") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  group.apply(create_upload(1, "new", "id"));
  const Version source = group.apply(put_wrapped("source", under_version(1))).version();
  REQUIRE(group.outcome(fence_before(3)) == APPLIED);
  Command command = put_wrapped("new", "");
  const Manifest bytes = command.put_object().manifest();
  std::string* wrapped = nullptr;
  SECTION("an object") { wrapped = command.mutable_put_object()->mutable_manifest()->mutable_wrapped_key(); }
  SECTION("an append") {
    command.mutable_put_object()->set_key("source");
    command.mutable_put_object()->set_append_at(1000);
    wrapped = command.mutable_put_object()->mutable_manifest()->mutable_wrapped_key();
  }
  SECTION("a part") {
    command = put_part(1, "new", "id", 1, "part", 1000);
    wrapped = command.mutable_put_part()->mutable_manifest()->mutable_wrapped_key();
  }
  SECTION("a copy to another bucket") {
    command = copy(1, "new", source);
    WrappedAnew& anew = *command.mutable_put_object()->add_wrapped();
    anew.set_manifest(source.manifest());
    wrapped = anew.mutable_key();
  }
  SECTION("a copy from another group") {
    Version foreign = source;
    foreign.set_manifest(manifest_id(7, 1));
    command = copy(1, "new", foreign);
    AdoptedManifest& adopted = *command.mutable_put_object()->add_adopted();
    adopted.set_id(foreign.manifest());
    *adopted.mutable_manifest() = bytes;
    wrapped = adopted.mutable_manifest()->mutable_wrapped_key();
  }
  SECTION("a deduplicated block") {
    command = keep_wrapped("");
    wrapped = command.mutable_keep_block()->mutable_manifest()->mutable_wrapped_key();
  }
  SECTION("a transition") {
    TransitionVersion& moved = *command.mutable_transition_version();
    moved.set_bucket(1);
    moved.set_key("source");
    moved.set_sequence(source.sequence());
    moved.set_manifest(source.manifest());
    moved.set_storage_class("COLD");
    *moved.mutable_bytes() = bytes;
    wrapped = moved.mutable_bytes()->mutable_wrapped_key();
  }
  SECTION("wrapping anew") {
    RewrapKeys::Key& key = *command.mutable_rewrap_keys()->add_keys();
    key.set_manifest(source.manifest());
    key.set_from(under_version(1));
    wrapped = key.mutable_to();
  }
  REQUIRE(wrapped != nullptr);
  *wrapped = under_version(2);
  CHECK(group.outcome(command) == STALE);
  CHECK(reads::manifests(group.store(), 0, 10).value().size() == 1);
  CHECK(group.object(1, "source")->manifest.wrapped_key() == under_version(1));
  *wrapped = under_version(3);
  CHECK(group.outcome(command) == APPLIED);
}

TEST_CASE("the fence of a key never goes back, and holds on both sides of a split") {
  GroupMachine root;
  root.apply(create_bucket("b"));
  root.apply(fence_before(3));
  root.apply(fence_before(2));
  GroupMachine child = root.split(1, keys::rows_from(1, "m"));
  REQUIRE(child.outcome(open_bucket(1, 99)) == APPLIED);
  for (GroupMachine* group : {&root, &child}) {
    group->trim();
    group->open();
    const std::string key = group == &root ? "a" : "x";
    CHECK(group->outcome(put_wrapped(key, under_version(2))) == STALE);
    CHECK(group->outcome(put_wrapped(key, under_version(2, kFencedKey, kWrappedForOneBucket))) == STALE);
    CHECK(group->outcome(put_wrapped(key + "1", under_version(3))) == APPLIED);
    CHECK(group->outcome(put_wrapped(key + "2", under_version(1, "another key's id"))) == APPLIED);
  }
}

// Its writer would remove the blocks otherwise.
TEST_CASE("what was applied before the fence is not refused when it comes again") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  Command written = put_wrapped("a", under_version(1));
  written.set_id(std::string(16, 'i'));
  for (int round = 0; round < 2; ++round) {
    CHECK(group.outcome(written) == APPLIED);
    CHECK(group.outcome(keep_wrapped(under_version(1))) == APPLIED);
    group.apply(fence_before(2));
  }
}

}  // namespace gabion::metadata::test
