#include "gateway/files/buried.h"

#include <fmt/format.h>

#include <map>

#include "common/labelled_name.h"
#include "gateway/files/steps.h"

namespace gabion::gateway::files {

task<Outcome<std::vector<BuriedFile>>> find_buried(const Layer& layer, const Call& call, const std::string& path) {
  constexpr std::size_t kNotBuried = SIZE_MAX;
  std::vector<BuriedFile> files;
  std::map<std::string, std::size_t> indexes;  // by node
  const auto ref = objects::NodeRef::by_path(path);
  objects::PageQuery query;
  do {
    CO_CHECK(co_await keep_client_waiting(call));
    auto page = co_await layer.trees.history(call, ref, query);
    if (!page && page.error().code == &s3::kNoSuchKey) break;
    if (!page) co_return page.error();
    for (const Entry& row : page->entries) {
      const bool buries = row.state().deleted() && !indexes.empty();
      const std::size_t index = indexes.try_emplace(row.state().node(), buries ? files.size() : kNotBuried).first->second;
      if (index == kNotBuried) continue;
      if (index == files.size()) *files.emplace_back().entry.mutable_marker() = row.version();
      BuriedFile& file = files[index];
      if (file.versions.size() == 1 && !row.state().deleted()) file.entry.MergeFrom(row);
      file.versions.push_back(row.version().version_id());
    }
    query.token = std::move(page->next);
  } while (!query.token.empty());
  std::erase_if(files, [](const BuriedFile& file) { return !file.entry.has_version(); });
  co_return files;
}

task<Outcome<Entry>> restore_buried(const Layer& layer, const Call& call, const Entry& file) {
  constexpr int kNamesTried = 1000;
  std::string path = file.path();
  for (int attempt = 1; attempt <= kNamesTried; ++attempt) {
    const auto place = objects::NodeRef::by_path(path);
    const auto occupant = co_await layer.trees.find(call, place);
    if (!occupant) {
      const auto restored = co_await layer.trees.restore_buried(call, file, path);
      if (restored) co_return co_await layer.trees.find(call, place);
      // Another restore may have taken the name. If none has, the obstacle is above it.
      const auto rival = co_await layer.trees.find(call, place);
      if (restored.error().code != &objects::kNameTaken || !rival) co_return restored.error();
    }
    const std::string label = attempt == 1 ? "restored" : fmt::format("restored {}", attempt);
    path = std::string(objects::folder_of(file.path())) + labelled_name(file.state().name(), false, label);
  }
  co_return Failure(objects::kNameTaken);
}

task<Outcome<bool>> BuriedVersions::contains(const metadata::ListedVersion& version) {
  if (version.key != key_ && version.delete_marker && !version.current) {
    CO_TRY(const auto files, co_await find_buried(layer_, call_, version.key));
    key_ = version.key;
    ids_.clear();
    for (const BuriedFile& file : files) ids_.insert(file.versions.begin(), file.versions.end());
  }
  co_return version.key == key_&& ids_.contains(version.version_id);
}

}  // namespace gabion::gateway::files
