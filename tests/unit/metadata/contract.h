// What the tests of the contract of Metadata share.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "tests/unit/metadata/remote_subject.h"
#include "tests/unit/metadata/subject.h"

#define SUBJECTS SimSubject, RealSubject, ColdSubject, RemoteSubject, ClusterSubject

namespace gabion::metadata::test {

inline constexpr WallMicros kSecond = 1'000'000;

inline BucketId make_bucket(Subject& subject, const std::string& name = "bucket") {
  const CommandResult result = subject.commit(create_bucket(name));
  REQUIRE(result.outcome() == APPLIED);
  return result.bucket().id();
}
inline Result<Object> get(Subject& subject, BucketId bucket, const std::string& key) {
  return subject.run(subject.metadata().object(Context(), bucket, key, Metadata::With::manifest));
}
inline std::vector<Doomed> doomed(Subject& subject) {
  return subject.run(subject.metadata().doomed(Context(), kRootGroup, 0, 1000)).value();
}
inline std::vector<RepairIntent> repairs(Subject& subject) {
  return subject.run(subject.metadata().repairs(Context(), kRootGroup, "", 1000)).value();
}
inline Statistics statistics(Subject& subject) { return subject.run(subject.metadata().statistics(Context())).value(); }
inline std::size_t manifests(Subject& subject) {
  return subject.run(subject.metadata().manifests(Context(), kRootGroup, 0, 1000)).value().size();
}

inline Command with(Command command, const std::function<void(Preconditions&)>& set) {
  if (command.has_put_object()) set(*command.mutable_put_object()->mutable_conditions());
  if (command.has_delete_object()) set(*command.mutable_delete_object()->mutable_conditions());
  if (command.has_complete_upload()) set(*command.mutable_complete_upload()->mutable_conditions());
  return command;
}

}  // namespace gabion::metadata::test
