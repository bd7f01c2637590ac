#include "gateway/links/subtree.h"

#include <utility>

namespace gabion::gateway::links {
namespace {

using objects::Entry;
using objects::Failure;
using objects::NodeRef;
using objects::Outcome;

// Follows the parents of `entry` up to `top`. Each step is to a shorter path, so it ends.
task<Outcome<>> check_ancestry(const objects::Layer& layer, const objects::Call& call, const std::string& top, Entry entry) {
  while (!top.empty() && entry.state().parent() != top) {
    if (entry.state().parent().empty()) co_return Failure(s3::kNoSuchKey);
    const NodeRef ref = NodeRef::by_id(entry.state().parent());
    CO_TRY(Entry parent, co_await layer.trees.find(call, ref));
    if (parent.path() != objects::folder_of(entry.path())) co_return Failure(kMovedMeanwhile);
    entry = std::move(parent);
  }
  co_return Outcome<>();
}

}  // namespace

std::string name_of(const objects::Call& call, const Entry& entry) {
  if (entry.path().empty() && call.bucket.share) return call.bucket.share->title;
  return entry.path().empty() ? std::string(objects::name_in_tenant(call.bucket.record.name())) : entry.state().name();
}

task<Outcome<Entry>> find_below(const objects::Layer& layer, const objects::Call& call, const Entry& top, std::string relative) {
  if (relative.empty()) co_return top;
  const NodeRef ref = NodeRef::by_path(top.path() + relative);
  if (!is_folder(top) || !objects::check_path(ref.path)) co_return Failure(s3::kNoSuchKey);
  auto entry = co_await layer.trees.find(call, ref);
  Outcome<> is_below;
  if (entry)
    is_below = co_await check_ancestry(layer, call, top.state().node(), *entry);
  else
    is_below = entry.error();
  if (is_below) co_return entry;
  if (is_below.error().code != &s3::kNoSuchKey) co_return is_below.error();
  // It may be missing only because `top` has moved.
  const NodeRef top_ref = NodeRef::by_id(top.state().node());
  CO_TRY(const Entry now, co_await layer.trees.find(call, top_ref));
  co_return Failure(now.path() == top.path() ? s3::kNoSuchKey : kMovedMeanwhile);
}

task<Outcome<Entry>> find_node_below(const objects::Layer& layer, const objects::Call& call, std::string top, std::string node) {
  const NodeRef ref = NodeRef::by_id(std::move(node));
  CO_TRY(Entry entry, co_await layer.trees.find(call, ref));
  if (entry.state().node() != top) CO_CHECK(co_await check_ancestry(layer, call, top, entry));
  co_return entry;
}

task<Outcome<objects::EntryPage>> list_in_place(const objects::Layer& layer, const objects::Call& call, std::string node,
                                                std::string parent, std::string path, objects::PageQuery query) {
  const NodeRef ref = NodeRef::by_id(std::move(node));
  CO_TRY(objects::EntryPage page, co_await layer.trees.children(call, ref, query));
  if (page.subject.state().parent() != parent || page.subject.path() != path) co_return Failure(kMovedMeanwhile);
  co_return page;
}

task<Outcome<objects::OpenObject>> open_in_place(const objects::Layer& layer, const objects::Call& call, std::string node,
                                                 std::uint64_t revision, std::string path) {
  const objects::ObjectRef ref(std::move(path));
  const objects::ReadOptions options;
  auto opened = co_await layer.objects.open(call, ref, options);
  const bool is_other = opened ? opened->version().entry().node() != node || opened->version().sequence() != revision
                               : opened.error().code == &s3::kNoSuchKey;
  if (is_other) co_return Failure(kMovedMeanwhile);
  co_return opened;
}

}  // namespace gabion::gateway::links
