// The data keys of manifests are wrapped anew, and what wrapped them leaves nothing on any drive.
#include <catch2/catch_test_macros.hpp>

#include <fstream>

#include "metadata/state/reads.h"
#include "tests/unit/metadata/subject.h"

namespace gabion::metadata::test {
namespace {

int drives_with(RealSubject& subject, const std::string& text) {
  int found = 0;
  for (std::size_t i = 0; i < 3; ++i) {
    bool here = false;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(subject.root(i))) {
      if (!entry.is_regular_file()) continue;
      std::ifstream in(entry.path(), std::ios::binary);
      const std::string content((std::istreambuf_iterator<char>(in)), {});
      here = here || content.find(text) != std::string::npos;
    }
    found += here ? 1 : 0;
  }
  return found;
}

}  // namespace

TEST_CASE("a data key is wrapped anew only where the manifest has the one that was read") {
  MemoryKv store(std::make_shared<MemoryImage>());
  const auto machine = StateMachine::load(store).value();
  const auto apply = [&](const Command& command) {
    REQUIRE(validate(command).has_value());
    CommandResult result;
    REQUIRE(result.ParseFromString(machine->apply(machine->applied() + 1, command.SerializeAsString()).value()));
    REQUIRE(machine->commit().has_value());
    return result;
  };
  const auto at = [&store](ManifestId id) { return reads::manifest(store, id, ReadMode::wait).value(); };
  apply(create_bucket("b"));
  const ManifestId id = apply(put_blocks(1, "k", "old", 1000)).version().manifest();
  const auto rewrap = [&](const std::string& from, const std::string& to) {
    Command command;
    RewrapKeys::Key& gone = *command.mutable_rewrap_keys()->add_keys();
    gone.set_manifest(id + 1000);
    gone.set_to(to);
    RewrapKeys::Key& key = *command.mutable_rewrap_keys()->add_keys();
    key.set_manifest(id);
    key.set_from(from);
    key.set_to(to);
    REQUIRE(apply(command).outcome() == APPLIED);
  };
  const Manifest before = at(id);
  rewrap(before.wrapped_key(), "first");
  CHECK(at(id).wrapped_key() == "first");
  rewrap(before.wrapped_key(), "late");
  CHECK(at(id).wrapped_key() == "first");
  Manifest after = at(id);
  after.set_wrapped_key(before.wrapped_key());
  CHECK(after.SerializeAsString() == before.SerializeAsString());
}

TEST_CASE("no drive has anything left of a record that was replaced, once that is forgotten") {
  RealSubject subject;
  const BucketId bucket = subject.commit(create_bucket("bucket")).bucket().id();
  for (int i = 0; i < 20; ++i) subject.commit(put(bucket, "key" + std::to_string(i), "value" + std::to_string(i)));
  const auto value = [&](int i) {
    return subject.run(subject.metadata().object(Context(), bucket, "key" + std::to_string(i), Metadata::With::manifest))
        .value().manifest.inline_data();
  };
  const auto write = [&subject](const std::string& text) {
    Command command;
    Record& record = *command.mutable_change_records()->add_records();
    record.set_key("kms/key/1");
    record.set_value(text);
    REQUIRE(subject.commit(std::move(command)).outcome() == APPLIED);
  };
  write("the wrapped key that is to vanish");
  subject.drive(subject.node().checkpoint());
  subject.commit(put(bucket, "key20", "value20"));
  CHECK(drives_with(subject, "the wrapped key that is to vanish") == 3);
  write("destroyed");
  const auto forgotten = subject.run(subject.node().forget_erased());
  INFO((forgotten ? "" : forgotten.error().message));
  REQUIRE(forgotten.has_value());
  CHECK(drives_with(subject, "the wrapped key that is to vanish") == 0);
  CHECK(value(20) == "value20");
  subject.reopen();
  for (const int i : {0, 19, 20}) CHECK(value(i) == "value" + std::to_string(i));
}

TEST_CASE("a copy in another bucket has what it shares wrapped by another key") {
  MemoryKv store(std::make_shared<MemoryImage>());
  const auto machine = StateMachine::load(store).value();
  const auto apply = [&](const Command& command) {
    REQUIRE(validate(command).has_value());
    CommandResult result;
    REQUIRE(result.ParseFromString(machine->apply(machine->applied() + 1, command.SerializeAsString()).value()));
    REQUIRE(machine->commit().has_value());
    return result;
  };
  const BucketId one = apply(create_bucket("one")).bucket().id(), two = apply(create_bucket("two")).bucket().id();
  Command written = put_blocks(one, "k", "block", 1000);
  written.mutable_put_object()->mutable_manifest()->set_wrapped_key("by the bucket's");
  const Version source = apply(written).version();
  const auto wrapped_anew = [&source](auto& keys, const std::string& key) {
    WrappedAnew& anew = *keys.Add();
    anew.set_manifest(source.manifest());
    anew.set_key(key);
    keys.Add()->set_manifest(source.manifest() + 1000);  // which is not here
    keys.rbegin()->set_key(key);
  };
  const auto key = [&] { return reads::manifest(store, source.manifest(), ReadMode::wait)->wrapped_key(); };
  Command refused = copy(two, "k", source);
  wrapped_anew(*refused.mutable_put_object()->mutable_wrapped(), "never");
  refused.mutable_put_object()->mutable_conditions()->add_if_match("another");
  CHECK(apply(refused).outcome() != APPLIED);
  CHECK(key() == "by the bucket's");
  Command copied = copy(two, "k", source);
  wrapped_anew(*copied.mutable_put_object()->mutable_wrapped(), "by the tenant's");
  CHECK(apply(copied).outcome() == APPLIED);
  CHECK(key() == "by the tenant's");
}

TEST_CASE("no drive has anything left of a manifest that was deleted, once that is forgotten") {
  RealSubject subject;
  const BucketId bucket = subject.commit(create_bucket("bucket")).bucket().id();
  const std::string secret = "the wrapped key of a destroyed object";
  const ManifestId gone = subject.commit(put(bucket, "gone", secret)).version().manifest();
  for (int i = 0; i < 20; ++i) subject.commit(put(bucket, "key" + std::to_string(i), "value" + std::to_string(i)));
  subject.drive(subject.node().checkpoint());
  CHECK(drives_with(subject, secret) == 3);
  CHECK(subject.run(subject.node().forget_erased({gone})).error().code == Errc::unavailable);  // it is still there
  subject.commit(remove(bucket, "gone"));
  const auto forgotten = subject.run(subject.node().forget_erased({gone, gone + 1000}));
  INFO((forgotten ? "" : forgotten.error().message));
  REQUIRE(forgotten.has_value());
  CHECK(drives_with(subject, secret) == 0);
}

}  // namespace gabion::metadata::test
