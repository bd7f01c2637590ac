#include "gateway/objects/disks/last_version.h"

#include "gateway/objects/aside_names.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::uint32_t kAsideFoldersMax = 32;

task<Outcome<metadata::TreePage>> page_or_nothing(const Backend& backend, const Call& call, metadata::TreeRequest request) {
  auto page = co_await backend.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
  co_return page ? *std::move(page) : metadata::TreePage();
}

task<Outcome<std::optional<metadata::Version>>> newest_readable(const Backend& backend, const Call& call, std::string path) {
  std::optional<metadata::Version> found;
  if (!check_path(path)) co_return found;
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_HISTORY);
  request.set_path(path);
  request.set_limit(2);  // the first may be a delete marker
  CO_TRY(const metadata::TreePage page, co_await page_or_nothing(backend, call, std::move(request)));
  for (const metadata::TreeEntry& entry : page.entries()) {
    if (entry.version().delete_marker()) continue;
    if (authorize_tagged(backend, call, call.bucket, "s3:GetObject", path, entry.version().tags())) found = entry.version();
    break;
  }
  co_return found;
}

// Where the file may be if a folder above it was deleted, and then renamed aside for a new one.
task<Outcome<std::vector<std::string>>> paths_aside(const Backend& backend, const Call& call, const std::string& path) {
  std::vector<std::string> paths;
  for (std::size_t start = 0, depth = 0; depth < kAsideFoldersMax && paths.size() < kAsideFoldersMax; ++depth) {
    const std::size_t end = path.find('/', start);
    if (end == std::string::npos) break;
    const std::string parent = path.substr(0, start), stem = path.substr(start, end - start).append(kDeletedMark);
    metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_DELETED);
    request.set_path(parent);
    request.mutable_after()->set_text(stem);
    request.set_limit(kAsideFoldersMax);
    CO_TRY(const metadata::TreePage page, co_await page_or_nothing(backend, call, std::move(request)));
    for (const metadata::TreeEntry& entry : page.entries()) {
      if (entry.state().name().starts_with(stem)) paths.emplace_back(parent).append(entry.state().name()).append(path, end);
    }
    start = end + 1;
  }
  co_return paths;
}

}  // namespace

task<Outcome<std::optional<metadata::Version>>> last_version_at(const Backend& backend, const Call& call,
                                                                const std::string& path) {
  CO_TRY(auto last, co_await newest_readable(backend, call, path));
  if (last || !check_path(path)) co_return last;
  CO_TRY(const std::vector<std::string> paths, co_await paths_aside(backend, call, path));
  for (const std::string& aside : paths) {
    CO_TRY(auto version, co_await newest_readable(backend, call, aside));
    if (version && (!last || version->sequence() > last->sequence())) last = std::move(version);
  }
  co_return last;
}

}  // namespace gabion::gateway::objects
