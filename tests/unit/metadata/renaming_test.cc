// Objects that get other names or more bytes, and buckets that begin with all that they are to have.
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"

namespace gabion::metadata::test {
namespace {

struct Renaming {
  Renaming() { group.apply(create_bucket("b")); }
  const Version& stored(const std::string& key) { return (found = group.object(1, key).value()).version; }
  Command rename(const std::string& from, const std::string& to) {
    const auto source = group.object(1, from);
    return test::rename(1, from, to, source ? source->version.sequence() : 0);
  }
  std::string pieces(const std::string& key) {
    std::string out;
    const Object object = group.object(1, key).value();
    for (const Slice& slice : object.manifest.slices()) {
      const Manifest piece = reads::manifest(group.store(), slice.manifest(), ReadMode::wait).value();
      out += piece.blocks_size() != 0 ? piece.blocks(0).id().substr(0, 1) : piece.inline_data();
    }
    return out;
  }
  GroupMachine group;
  Object found;
};

}  // namespace

TEST_CASE("an object gets another name with all that it is, and takes the place of what had that") {
  Renaming w;
  w.group.apply(put_blocks(1, "old", "x", 100));
  w.group.apply(put_blocks(1, "new", "y", 100));
  const ManifestId manifest = w.stored("old").manifest();
  const CommandResult renamed = w.group.apply(w.rename("old", "new"));
  CHECK(renamed.outcome() == APPLIED);
  CHECK(w.stored("new").manifest() == manifest);
  CHECK(w.stored("new").etag() == etag_bytes("x"));
  CHECK(w.group.object(1, "old").error().code == Errc::not_found);
  CHECK(w.group.totals().objects == 1);
  check_references(w.group.store());
}

TEST_CASE("a renaming is refused where something is not as it was thought, and changes nothing") {
  Renaming w;
  w.group.apply(put(1, "old", "text"));
  w.group.apply(put(1, "new", "other"));
  Command command = w.rename("old", "new");
  command.mutable_rename_object()->mutable_conditions()->set_if_none_match_any(true);
  CHECK(w.group.outcome(command) == PRECONDITION_FAILED);
  command = w.rename("old", "new");
  w.group.apply(put(1, "old", "later"));
  CHECK(w.group.outcome(command) == STALE);
  CHECK(w.group.outcome(w.rename("nothing", "new")) == STALE);
  CHECK(w.stored("new").etag() == etag_bytes("other"));
  CHECK(w.stored("old").etag() == etag_bytes("later"));
  CHECK(!validate(test::rename(1, "a", "a", 1)).has_value());
}

TEST_CASE("who asks again with the same token gets the first answer") {
  Renaming w;
  w.group.apply(put(1, "old", "text"));
  Command command = w.rename("old", "new");
  command.mutable_rename_object()->set_token(std::string(16, 't'));
  command.mutable_rename_object()->set_wish("wish");
  const CommandResult first = w.group.apply(command);
  CHECK(first.detail() == "wish");
  w.group.apply(put(1, "old", "of somebody else"));
  command.mutable_rename_object()->set_wish("another");
  CHECK(w.group.apply(command).SerializeAsString() == first.SerializeAsString());
  CHECK(w.stored("old").etag() == etag_bytes("of somebody else"));
}

TEST_CASE("where versions are kept, the old name of an object keeps them behind a delete marker") {
  Renaming w;
  const auto keep = [](Command command) {
    if (command.has_put_object()) command.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
    if (command.has_rename_object()) command.mutable_rename_object()->set_versioning(VERSIONING_ENABLED);
    return command;
  };
  w.group.apply(keep(put_blocks(1, "old", "x", 100)));
  const std::string version = w.stored("old").version_id();
  CHECK(w.group.apply(keep(w.rename("old", "new"))).outcome() == APPLIED);
  CHECK(w.group.object(1, "old").error().code == Errc::not_found);
  CHECK(reads::version(w.group.state(), 1, "old", version, Metadata::With::manifest, ReadMode::wait).has_value());
  CHECK(w.stored("new").version_id() != version);
  check_references(w.group.store());
}

TEST_CASE("a name in another group is told of, and copied from") {
  Renaming w;
  w.group.apply(put(1, "x", "text"));
  GroupMachine other = w.group.split(1, keys::rows_from(1, "m"));
  const Command command = test::rename(1, "x", "a", 1);
  CHECK(w.group.outcome(command) == SOURCE_ELSEWHERE);
  CHECK(other.outcome(command) == MOVED);
}

TEST_CASE("what is appended goes behind what there is, whatever that is made of") {
  Renaming w;
  w.group.apply(put_blocks(1, "k", "a", 100));
  CHECK(w.group.outcome(append(1, "k", "b", 50, 99)) == CANNOT_APPEND);
  CHECK(w.group.outcome(append(1, "none", "b", 50, 0)) == CANNOT_APPEND);
  CHECK(w.group.apply(append(1, "k", "b", 50, 100)).version().size() == 150);
  CHECK(w.pieces("k") == "ab");
  // Somebody else keeps what there was.
  w.group.apply(copy(1, "copy", w.stored("k")));
  CHECK(w.group.outcome(append(1, "k", "c", 50, 150)) == APPLIED);
  CHECK(w.pieces("k") == "abc");
  CHECK(w.pieces("copy") == "ab");
  CHECK(w.stored("k").size() == 200);
  w.group.apply(put(1, "small", "inline"));
  CHECK(w.group.outcome(append(1, "small", "d", 10, 6)) == APPLIED);
  CHECK(w.pieces("small") == "inlined");
  w.group.apply(put(1, "empty", ""));
  CHECK(w.group.outcome(append(1, "empty", "e", 10, 0)) == APPLIED);
  check_references(w.group.store());
  for (const char* key : {"k", "copy", "small", "empty"}) w.group.apply(remove(1, key));
  CHECK(count_rows(w.group.store(), Table::manifests, "") == 0);
  check_references(w.group.store());
}

TEST_CASE("an upload in parts gets one more by an append, and versions are not appended to") {
  Renaming w;
  w.group.apply(create_upload(1, "k", "id"));
  w.group.apply(put_part(1, "k", "id", 3, "a", 100));
  w.group.apply(complete(1, "k", "id", {{3, "a"}}));
  CHECK(w.group.outcome(append(1, "k", "b", 50, 100)) == APPLIED);
  const Object object = w.group.object(1, "k").value();
  REQUIRE(object.manifest.parts_size() == 2);
  CHECK(object.manifest.parts(1).number() == 4);
  CHECK(object.manifest.parts(1).size() == 50);
  Command command = append(1, "k", "c", 50, 150);
  command.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
  const CommandResult refused = w.group.apply(command);
  CHECK(refused.outcome() == CANNOT_APPEND);
  CHECK(refused.detail() == "VERSIONS");
}

TEST_CASE("a bucket begins with what it is to have, and is listed by its owner") {
  GroupMachine group;
  Command command = create_bucket("photos");
  CreateBucket& create = *command.mutable_create_bucket();
  create.set_object_lock(true);
  create.add_documents()->set_kind(DOCUMENT_TAGGING);
  create.mutable_documents(0)->set_content("tags");
  const Bucket made = group.apply(command).bucket();
  CHECK(made.versioning() == VERSIONING_ENABLED);
  CHECK(made.object_lock());
  REQUIRE(made.documents_size() == 1);
  CHECK(reads::document(group.state(), made.id(), DOCUMENT_TAGGING, ReadMode::wait)->content() == "tags");
  create.set_owner("other");
  for (const char* name : {"a", "acme:b", "c"}) {
    create.set_name(name);
    group.apply(command);
  }
  const auto owned = [&](OwnedBucketsRequest request) {
    std::string out;
    for (const Bucket& bucket : reads::owned_buckets(group.state(), request).value()) out += bucket.name() + " ";
    return out;
  };
  CHECK(owned({"other", "", "", 10}) == "a acme:b c ");
  CHECK(owned({"other", "a", "", 10}) == "a acme:b ");
  CHECK(owned({"other", "", "a", 1}) == "acme:b ");
  CHECK(owned({"tenant", "", "", 10}) == "photos ");
  CHECK(owned({"ten", "", "", 10}).empty());
  group.apply(delete_bucket("photos"));
  CHECK(owned({"tenant", "", "", 10}).empty());
}

}  // namespace gabion::metadata::test
