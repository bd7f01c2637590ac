#include "maintenance/backup/restore/denials.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/names.h"
#include "maintenance/backup/restore/layout.h"

namespace gabion::backup::restore {

task<Result<void>> Denials::read_policies() {
  gateway::iam::PolicyPtr of_bucket;
  const auto document = co_await services_.metadata.document(services_.soon(), target_.id(), metadata::DOCUMENT_POLICY);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  // One that cannot be read denies all paths alike.
  if (const auto parsed = gateway::policy::parse(document ? document->content() : "", gateway::policy::Kind::resource))
    of_bucket = *parsed;
  CO_TRY(const gateway::iam::TenantPtr tenant, co_await services_.accounts.tenant(services_.soon(), target_.owner()));
  rules_ = gateway::objects::DenyRules(target_.name(), of_bucket, *tenant);
  co_return Result<void>();
}

task<Result<std::map<std::string, std::string>>> Denials::read_trash() const {
  constexpr std::uint32_t kChildrenInPage = 1000;
  std::map<std::string, std::string> paths;
  for (std::vector<std::string> folders(1); !folders.empty();) {
    metadata::TreeRequest request;
    request.set_bucket(target_.id());
    request.set_read(metadata::TREE_DELETED);
    request.set_limit(kChildrenInPage);
    request.set_path(std::move(folders.back()));
    folders.pop_back();
    for (bool more = true; more;) {
      const auto page = co_await services_.metadata.tree(services_.soon(), request);
      if (!page && page.error().code != Errc::not_found) co_return page.error();
      if (!page) break;
      for (const metadata::TreeEntry& child : page->entries()) {
        if (child.state().is_folder()) folders.push_back(child.path());
        if (child.state().deleted() || child.has_marker()) paths[child.state().node()] = child.path();
      }
      more = page->has_next();
      *request.mutable_after() = page->next();
    }
  }
  co_return paths;
}

void Denials::freeze(const Displaced& node) {
  frozen_.insert(node.then);
  if (node.is_live) frozen_.insert(node.now);
}

bool Denials::depends_on_frozen(const Displaced& node) const {
  const auto below = frozen_.lower_bound(node.now);
  const bool contains_one = node.now.ends_with('/') && below != frozen_.end() && below->starts_with(node.now);
  return freezes(node.then) || (node.is_live && (contains_one || freezes(node.now)));
}

task<Result<Yield>> Denials::load(Tracker& tracker, const Source& source) {
  Yield failures;
  CO_CHECK(co_await read_policies());
  if (rules_.empty() || !metadata::is_disk(target_.id())) co_return failures;
  CO_TRY(auto trash, co_await read_trash());
  Pass pass(services_, tracker, source, source.buckets.front());
  CO_CHECK(co_await pass.open(tracker.job().prefix(), "", false));
  std::vector<Displaced> displaced;
  for (;;) {
    CO_TRY(const auto entry, co_await pass.next());
    if (!entry) break;
    if (!is_live_entry(*entry)) continue;
    const std::string& node = entry->row.version().entry().node();
    CO_TRY(const auto live, co_await find_node(services_, target_.id(), node));
    std::string now = live ? live->path() : trash[node];
    if (!now.empty() && now != entry->key) displaced.push_back({entry->key, std::move(now), live.has_value()});
  }
  for (std::size_t before = SIZE_MAX; std::exchange(before, frozen_.size()) != frozen_.size();) {
    for (const Displaced& node : displaced) {
      if (!depends_on_frozen(node) && !rules_.would_escape(node.now, node.then)) continue;
      if (!freezes(node.then)) {
        failures.fail(target_.name(), node.then,
                      fmt::format("it was moved to '{}', and bringing it back would take files out from under a Deny. Move it "
                                  "back yourself and repeat the restore, or restore a copy with --to",
                                  node.now));
      }
      freeze(node);
    }
  }
  co_return failures;
}

bool Denials::freezes(std::string_view path) const {
  for (std::size_t slash = path.find('/'); slash != std::string_view::npos; slash = path.find('/', slash + 1)) {
    if (frozen_.contains(path.substr(0, slash + 1))) return true;
  }
  return frozen_.contains(path);
}

void Denials::keep_tags(const metadata::Version& live, metadata::Version& saved) const {
  const auto decides = [this](const metadata::Pair& tag) {
    return rules_.depends_on("s3:existingobjecttag/" + to_lower(tag.name()));
  };
  const auto is_same = [](const metadata::Pair& a, const metadata::Pair& b) {
    return a.name() == b.name() && a.value() == b.value();
  };
  auto& tags = *saved.mutable_tags();
  tags.erase(std::remove_if(tags.begin(), tags.end(), decides), tags.end());
  for (const metadata::Pair& tag : live.tags()) {
    if (decides(tag)) *tags.Add() = tag;
  }
  if (std::ranges::is_permutation(tags, live.tags(), is_same)) tags = live.tags();
}

}  // namespace gabion::backup::restore
