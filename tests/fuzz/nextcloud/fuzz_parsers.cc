// Any bytes as a URL, an id, the chunks of an upload, parameters or a search in Nextcloud's dialect. The first byte chooses.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/check.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/nextcloud/chunks.h"
#include "gateway/nextcloud/link_fields.h"
#include "gateway/nextcloud/properties.h"
#include "gateway/nextcloud/search_query.h"
#include "gateway/objects/uploads.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::nextcloud;

void check_in_tree(const std::string& path) {
  GABION_CHECK(("/" + path + "/").find("/../") == std::string::npos && !path.starts_with('/'), "a path stays in the tree");
}

void check_url(std::string_view text) {
  if (const auto fixed = add_missing_prefix(text)) GABION_CHECK(has_prefix(*fixed), "a corrected path has the prefix");
  if (const auto segments = parse_url(text)) {
    GABION_CHECK(match_segments("...", *segments) == *segments, "the ellipsis takes all names");
    GABION_CHECK(match_segments("*/*", *segments).has_value() == (segments->size() == 2), "a star takes one name");
  }
  const auto path = parse_file_url(text);
  if (!path) return;
  check_in_tree(*path);
  const auto again = parse_file_url("/_nc/remote.php/webdav/" + percent_encode(*path, Slash::keep));
  GABION_CHECK(again && *again == *path, "a path has one spelling");
}

void check_id(std::string_view text) {
  const auto start = parse_numeric_id(text);
  if (!start) return;
  const gateway::objects::SyncDisk disk;
  GABION_CHECK(numeric_id(disk, *start + "123456789") == parse_u64(text), "an id names the nodes that have it");
}

// "TOTAL NAME=BYTES NAME=BYTES ..."
void check_chunks(std::string_view text) {
  const std::string header(text.substr(0, text.find(' ')));
  const auto total = parse_total_length(&header);
  std::map<std::uint32_t, metadata::Part> stored;
  std::vector<metadata::Part> chunks;
  std::uint64_t sum = 0;
  for (const std::string_view put : split(text.substr(header.size()), ' ')) {
    const auto name = parse_chunk_name(put.substr(0, put.find('=')));
    if (!name) continue;
    const auto number = name->part != 0 ? Outcome<std::uint32_t>(name->part) : part_at(chunks, name->offset);
    if (!number) continue;
    GABION_CHECK(*number >= 1 && *number <= gateway::objects::kPartNumberMax, "a chunk is a valid part");
    metadata::Part& part = stored[*number];
    part.set_number(*number);
    part.set_size(put.size() - std::min(put.size(), put.find('=')));
    GABION_CHECK(parse_chunk_name(chunk_name(part))->part == *number, "a listed name is that of its chunk");
    chunks.clear();
    sum = 0;
    for (const auto& [_, each] : stored) {
      if (each.size() != 0) chunks.push_back(each);
      sum += each.size();
    }
  }
  const auto length = joined_length(chunks, total ? *total : std::nullopt);
  if (!length) return;
  GABION_CHECK(*length == sum && (!total || *total == sum), "a file has all bytes, and the stated size");
  const bool is_whole = chunks.empty() || chunks.back().number() - chunks.front().number() + 1 == chunks.size();
  GABION_CHECK(is_whole, "a file has no gap");
}

// "QUERY\nBODY"
void check_parameters(std::string_view text) {
  const std::string_view query = text.substr(0, text.find('\n'));
  auto sent = parse_parameters(query, text.substr(query.size()));
  if (!sent) return;
  if (const auto made = parse_new_share(*sent)) GABION_CHECK(!made->code || !made->code->empty(), "a password is not empty");
  const gateway::links::Link link;
  if (const auto change = parse_share_change(*sent, link)) {
    GABION_CHECK(change->code.has_value() == sent->contains("password"), "a password changes only on request");
  }
  if (const auto path = parse_tree_path((*sent)["path"])) check_in_tree(*path);
}

void check_search(std::string_view text) {
  for (const auto parse : {&parse_search, &parse_filter_report}) {
    const auto query = parse(text);
    if (!query) continue;
    check_in_tree(query->scope);
    GABION_CHECK(query->limit != 0 && query->properties.names.size() <= gateway::webdav::kNamedPropertiesMax, "it has limits");
    SearchCondition opposite;
    opposite.kind = SearchCondition::Kind::none;
    opposite.parts.push_back(query->condition);
    const SearchFacts facts{"image/png", 1'700'000'000, text.size()};
    GABION_CHECK(query->condition.holds(facts) != opposite.holds(facts), "a condition holds or its opposite does");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr void (*kChecks[])(std::string_view) = {&check_url, &check_id, &check_chunks, &check_parameters, &check_search};
  if (size > 0) kChecks[data[0] % std::size(kChecks)]({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
