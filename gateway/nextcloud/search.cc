// The routes that search the user's tree. Android removes its copies of the pictures that a result lacks, so a search is complete
// or fails.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/favorites/own_favorites.h"
#include "gateway/nextcloud/branches.h"
#include "gateway/nextcloud/details.h"
#include "gateway/nextcloud/multistatus.h"
#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/parameters.h"
#include "gateway/nextcloud/search_query.h"
#include "gateway/objects/page_memory.h"
#include "gateway/webdav/properties.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::uint64_t kSearchResultsMax = 10'000, kSearchCandidatesMax = 200'000;
constexpr std::uint64_t kProvidedResults = 25;
constexpr std::size_t kSearchRoomGrowth = 4;
constexpr Duration kSearchTimeout = std::chrono::seconds(25);  // the apps wait for 30 s or more
constexpr s3::ErrorCode kSearchTooLarge{"SearchTooLarge", 507,
                                        "There are too many files for this view. Search for a name, or open a folder."};

struct SearchHit {
  std::string path;  // in the user's tree
  bool is_folder = false;
  std::uint64_t id = 0;
  Properties properties;
};

// With its rank, which repeats the name and the path.
std::size_t memory_of(const SearchHit& hit) {
  std::size_t bytes = 2 * sizeof(hit) + 3 * hit.path.size() + hit.properties.capacity() * sizeof(Properties::value_type);
  for (const auto& [name, value] : hit.properties) bytes += value.size();
  return bytes;
}

// The hits count against the memory budget while it lives.
class Search {
 public:
  Search(const Service& service, Request& request, const SearchQuery& query)
      : service_(service),
        request_(request),
        query_(query),
        wanted_(std::min(query.offset, kSearchResultsMax + 1) + std::min(query.limit, kSearchResultsMax + 1)),
        hold_(request.exchange.response_account()) {}

  task<Outcome<std::vector<SearchHit>>> run() {
    CO_CHECK(co_await collect());
    (void)hold_.resize(hit_bytes_, http::ResponseUse::page);
    std::vector<SearchHit> out;
    std::uint64_t position = 0;
    for (auto& [rank, hit] : hits_) {
      if (position++ >= query_.offset) out.push_back(std::move(hit));
    }
    co_return out;
  }

 private:
  using Rank = std::tuple<std::uint64_t, std::string, std::string>;  // the second of the modification, the name and the path

  // A search without room for its hits starts again when there is more. If it kept them, searches would wait for each other.
  task<Outcome<>> collect() {
    const BranchVisitor visit = [this](const objects::Call& call, const Branch& branch) { return search_in(call, branch); };
    for (;;) {
      deadline_ = service_.layer.clock().now() + kSearchTimeout;
      const Outcome<> searched = co_await for_each_branch(service_, request_, query_.scope, "Search", visit);
      if (!std::exchange(lacks_room_, false)) co_return searched;
      const std::size_t expected = kSearchRoomGrowth * std::exchange(hit_bytes_, 0);
      candidates_ = 0;
      hits_.clear();
      hold_.release();
      CO_CHECK(co_await objects::reserve_for_response(request_, hold_, expected, http::ResponseUse::page));
    }
  }

  task<Outcome<>> search_in(const objects::Call& call, const Branch& branch) {
    Details details(service_, query_.properties);
    bool is_loaded = false;
    objects::PageQuery query;
    do {
      if (candidates_ > kSearchCandidatesMax || service_.layer.clock().now() > deadline_) co_return Failure(kSearchTooLarge);
      CO_TRY(objects::EntryPage page, co_await read_candidates(call, *branch.disk, query));
      if (!page.entries.empty() && !std::exchange(is_loaded, true)) CO_CHECK(co_await details.load(call));
      candidates_ += page.entries.size();
      for (objects::Entry& entry : page.entries) consider(call, branch, details, std::move(entry));
      if (hits_.size() > kSearchResultsMax) co_return Failure(kSearchTooLarge);
      lacks_room_ = !hold_.resize(std::max(hit_bytes_, hold_.bytes()), http::ResponseUse::page);
      if (lacks_room_) co_return Failure(s3::kSlowDown);
      query.token = std::move(page.next);
    } while (!query.token.empty());
    co_return Outcome<>();
  }

  task<Outcome<objects::EntryPage>> read_candidates(const objects::Call& call, const objects::SyncDisk& disk,
                                                    const objects::PageQuery& query) const {
    const objects::Layer& layer = service_.layer;
    if (query_.source == SearchQuery::Source::names) co_return co_await layer.trees.search(call, query_.text, query);
    objects::EntryPage page;
    if (query_.source == SearchQuery::Source::favorites) {
      const favorites::OwnFavorites own(layer, service_.favorites, call);
      CO_TRY(page.entries, co_await own.list());
      co_return page;
    }
    const std::optional<std::string> id_start = parse_numeric_id(query_.text);
    if (!id_start) co_return page;
    const objects::SyncView view(layer);
    CO_TRY(const auto path, co_await view.path_by_id(call, disk, *id_start));
    if (!path) co_return page;
    const auto ref = objects::NodeRef::by_path(*path);
    CO_TRY(page.entries.emplace_back(), co_await layer.trees.find(call, ref));
    co_return page;
  }

  void consider(const objects::Call& call, const Branch& branch, const Details& details, objects::Entry entry) {
    const bool is_folder = entry.state().is_folder();
    const SearchFacts facts{is_folder ? kFolderType : webdav::content_type_of(entry.version()),
                            shown_time(*branch.disk, entry.version()) / 1'000'000, entry.version().size()};
    if (!query_.condition.holds(facts)) return;
    const std::string path = branch.tree_path_of(entry.path()), name = path.substr(path.rfind('/') + 1);
    if (!query_.scope.empty() && !path.starts_with(query_.scope + "/")) return;
    Rank rank(facts.seconds, name, path);
    if (hits_.size() == wanted_ && rank < hits_.rbegin()->first) return;
    const std::uint64_t id = numeric_id(*branch.disk, entry.state().node());
    const objects::SyncEntry item = objects::SyncView(service_.layer).describe(call, std::move(entry));
    SearchHit& hit = hits_[std::move(rank)];
    if (!hit.path.empty()) hit_bytes_ -= memory_of(hit);
    hit = {path, is_folder, id, details.describe(*branch.disk, item, name)};
    hit_bytes_ += memory_of(hit);
    if (hits_.size() > wanted_) hit_bytes_ -= memory_of(hits_.extract(std::prev(hits_.end())).mapped());
  }

  const Service& service_;
  Request& request_;
  const SearchQuery& query_;
  const std::uint64_t wanted_;
  TimePoint deadline_;
  std::uint64_t candidates_ = 0;
  std::map<Rank, SearchHit, std::greater<>> hits_;
  std::size_t hit_bytes_ = 0;
  http::ResponseHold hold_;
  bool lacks_room_ = false;
};

task<Outcome<>> respond_with_hits(const Service& service, Request& request, const SearchQuery& query) {
  Search search(service, request, query);
  CO_TRY(const std::vector<SearchHit> hits, co_await search.run());
  const std::string base = fmt::format("{}/remote.php/dav/files/{}", kPrefix, percent_encode(query.user, Slash::encode));
  Multistatus response(request, query.properties);
  for (const SearchHit& hit : hits) {
    CO_CHECK(co_await response.add(webdav::href_below(base, hit.path, hit.is_folder), hit.properties));
  }
  co_return co_await response.finish();
}

// The iOS app drops an entry that lacks any of these members.
json::object provided_entry(const SearchHit& hit) {
  const std::size_t slash = hit.path.rfind('/');
  json::object out;
  out["title"] = hit.path.substr(slash + 1);
  out["subline"] = slash == std::string::npos ? std::string() : hit.path.substr(0, slash);
  out["thumbnailUrl"] = "";
  out["resourceUrl"] = "";
  out["icon"] = hit.is_folder ? "icon-folder" : "icon-file";
  out["rounded"] = false;
  out["attributes"] = {{"fileId", std::to_string(hit.id)}, {"path", "/" + hit.path}};
  return out;
}

}  // namespace

task<Outcome<>> search_files(const Service& service, Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(const SearchQuery query, parse_search(body));
  co_return co_await respond_with_hits(service, request, query);
}

task<Outcome<>> report_favorites(const Service& service, Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(SearchQuery query, parse_filter_report(body));
  query.user = request.arguments[0];
  CO_TRY(query.scope, tree_path(std::span(request.arguments).subspan(1)));
  co_return co_await respond_with_hits(service, request, query);
}

task<Outcome<>> list_search_providers(const Service& /*service*/, Request& request) {
  json::array providers;
  providers.push_back(json::object{{"id", "files"}, {"name", "Files"}, {"order", 1}});
  return respond_ocs(request, std::move(providers));
}

task<Outcome<>> search_by_provider(const Service& service, Request& request) {
  CO_TRY(Parameters sent, parse_parameters(request.head.query(), {}));
  SearchQuery query;
  query.text = trim(sent["term"]);
  if (query.text.empty() || query.text.size() > objects::kNameBytesMax || !is_valid_utf8(query.text)) {
    co_return webdav::bad_request("The parameter 'term' must be 1 to 255 bytes of UTF-8.");
  }
  query.offset = parse_u64(sent["cursor"]).value_or(0);
  query.limit = std::clamp<std::uint64_t>(parse_u64(sent["limit"]).value_or(kProvidedResults), 1, kSearchResultsMax);
  Search search(service, request, query);
  CO_TRY(const std::vector<SearchHit> hits, co_await search.run());
  json::object out;
  out["name"] = "Files";
  out["isPaginated"] = hits.size() == query.limit;
  out["cursor"] = query.offset + hits.size();
  json::array& entries = out["entries"].emplace_array();
  for (const SearchHit& hit : hits) entries.push_back(provided_entry(hit));
  co_return co_await respond_ocs(request, std::move(out));
}

}  // namespace gabion::gateway::nextcloud
