// Creating, moving and walking folders.
#include "gateway/files/files.h"

#include "gateway/files/steps.h"

namespace gabion::gateway::files {
namespace {

task<Outcome<>> walk_below(const Layer& layer, const Call& call, const Entry& folder, std::size_t top, const Visitor& visit) {
  const auto visit_page = [&](const std::vector<Entry>& entries) -> task<Outcome<>> {
    for (const Entry& entry : entries) {
      CO_CHECK(co_await visit(entry, entry.path().substr(top)));
      if (entry.version().entry().live() != 0) CO_CHECK(co_await walk_below(layer, call, entry, top, visit));
    }
    co_return Outcome<>();
  };
  co_return co_await for_each_page(layer, call, folder, false, visit_page);
}

}  // namespace

objects::BucketRef disk_of(const Call& call) { return {call.bucket.record.owner(), std::string(call.bucket.name())}; }

std::string random_id(const Layer& layer) {
  std::string id(objects::kNodeIdBytes, '\0');
  layer.rng().fill(std::as_writable_bytes(std::span(id)));
  return id;
}

task<Outcome<metadata::Version>> put_folder(const Layer& layer, const Call& call, const std::string& path,
                                            const objects::WriteOptions& options) {
  const auto body = objects::text_body({});
  auto stored = co_await layer.objects.put(call, path, *body, options);
  if (!stored) co_return name_taken_or(stored.error(), options);
  co_return std::move(stored->version);
}

task<Outcome<metadata::Version>> seal_with_token(const Layer& layer, const Call& call, const std::string& path,
                                                 metadata::Version folder) {
  if (call.token.empty()) co_return folder;
  objects::WriteOptions options;
  options.conditions.emplace().set_if_node(folder.entry().node());
  options.attributes = std::move(folder);
  options.attributes.clear_tags();
  co_return co_await put_folder(layer, call, path, options);
}

task<Outcome<metadata::Version>> make_folder(const Layer& layer, const Call& call, const std::string& path, std::string node,
                                             std::optional<std::string> if_parent) {
  objects::WriteOptions options;
  options.attributes.mutable_entry()->set_node(node.empty() ? random_id(layer) : std::move(node));
  options.conditions.emplace().set_if_none_match_any(true);
  if (if_parent) options.conditions->set_if_parent(*if_parent);
  const std::string folder = path.ends_with('/') ? path : path + "/";
  co_return co_await put_folder(layer, call, folder, options);
}

task<Outcome<>> make_explicit(const Layer& layer, const Call& call, const std::string& folder) {
  const auto ref = objects::NodeRef::by_path(folder);
  CO_TRY(const Entry entry, co_await layer.trees.find(call, ref));
  if (!entry.version().delete_marker()) co_return Outcome<>();
  objects::WriteOptions options;
  options.attributes.mutable_entry()->set_mtime_ns(entry.state().mtime_ns());
  options.conditions.emplace().set_if_node(entry.state().node());
  options.conditions->set_if_none_match_any(true);
  const auto made = co_await put_folder(layer, call, entry.path(), options);
  if (!made && made.error().code != &objects::kNameTaken) co_return made.error();
  co_return Outcome<>();
}

task<Outcome<metadata::Version>> move(const Layer& layer, const Call& call, const objects::Move& wanted) {
  objects::Move keeping = wanted;
  keeping.keeps_folder = true;
  co_return co_await layer.trees.move(call, keeping);
}

task<Outcome<>> walk(const Layer& layer, const Call& call, const Entry& folder, const Visitor& visit) {
  return walk_below(layer, call, folder, folder.path().size(), visit);
}

}  // namespace gabion::gateway::files
