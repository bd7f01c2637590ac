#include "gateway/files/space.h"

#include "gateway/files/buried.h"
#include "gateway/files/steps.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::files {

task<Outcome<SpaceUse>> measure_space(const Layer& layer, const Call& call, const Entry& top) {
  SpaceUse use;
  bool is_deleted = false;
  BuriedVersions buried(layer, call);
  const auto add = [&](const metadata::VersionPage& page) -> task<Outcome<>> {
    for (const metadata::ListedVersion& version : page.versions) {
      if (version.current) is_deleted = version.delete_marker;
      CO_TRY(const bool is_buried, co_await buried.contains(version));
      if (version.delete_marker || version.key.ends_with('/')) continue;
      Amount& amount = is_deleted || is_buried ? use.trash : version.current ? use.files : use.versions;
      amount.bytes += version.size;
      ++amount.count;
    }
    co_return Outcome<>();
  };
  CO_CHECK(co_await for_each_version_page(layer, call, top, add));
  co_return use;
}

task<Outcome<std::uint64_t>> purge_versions(const Layer& layer, const Call& call, const std::string& path) {
  if (!layer.objects.allows(call, "s3:DeleteObjectVersion", path.empty() ? "x" : path)) {
    co_return Failure(s3::kAccessDenied, "Only a manager of the disk can erase earlier versions.");
  }
  const auto ref = objects::NodeRef::by_path(path);
  CO_TRY(const Entry top, co_await layer.trees.find(call, ref));
  std::uint64_t erased = 0;
  std::string live_key;
  BuriedVersions buried(layer, call);
  const auto erase = [&](const metadata::VersionPage& page) -> task<Outcome<>> {
    std::vector<objects::Removal> due;
    for (const metadata::ListedVersion& version : page.versions) {
      if (version.current) live_key = version.delete_marker ? "" : version.key;
      if (version.current || version.key != live_key) continue;
      CO_TRY(const bool is_buried, co_await buried.contains(version));
      if (is_buried) continue;
      objects::Removal& removal = due.emplace_back();
      removal.object = objects::ObjectRef(version.key, objects::version_text(call.version_ids, version.version_id));
      removal.if_noncurrent = true;
    }
    CO_TRY(const std::uint64_t count, co_await erase_versions(layer, call, std::move(due)));
    erased += count;
    co_return Outcome<>();
  };
  CO_CHECK(co_await for_each_version_page(layer, call, top, erase));
  co_return erased;
}

}  // namespace gabion::gateway::files
