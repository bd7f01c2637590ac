#include "gateway/nextcloud/search_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/nextcloud/parameters.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::nextcloud {
namespace {

using webdav::XmlNode;

Failure unsupported_search(std::string_view what) {
  return webdav::bad_request(fmt::format("Gabion cannot search with {}.", what));
}

// Namespaces do not count here, as the apps declare some wrongly. An empty name fits any element.
const XmlNode& element_in(const XmlNode& parent, std::string_view local = {}) {
  static const XmlNode kAbsent;
  const auto fits = [&](const XmlNode& child) { return child.is_element() && (local.empty() || child.name.local == local); };
  const auto found = std::ranges::find_if(parent.children, fits);
  return found == parent.children.end() ? kAbsent : *found;
}

std::string text_in(const XmlNode& parent, std::string_view local) {
  return std::string(trim(element_in(parent, local).inner_text()));
}

const std::string& property_in(const XmlNode& parent) { return element_in(element_in(parent, "prop")).name.local; }

std::optional<std::uint64_t> parse_search_time(std::string_view text) {
  if (text.size() > 4 && text[4] == '-' && text < "1970-01-02") return 0;
  if (const auto time = parse_iso_date(text)) return *time / 1'000'000;
  return parse_u64(text);
}

Outcome<SearchCondition> parse_range(std::string_view comparison, SearchCondition::Kind kind, std::string_view literal) {
  const auto number = kind == SearchCondition::Kind::seconds ? parse_search_time(literal) : parse_u64(literal);
  if (!number || *number == UINT64_MAX) return unsupported_search("this time or size");
  SearchCondition out;
  out.kind = kind;
  if (comparison == "gt") out.from = *number + 1;
  if (comparison == "gte" || comparison == "eq") out.from = *number;
  if (comparison == "lt") out.below = *number;
  if (comparison == "lte" || comparison == "eq") out.below = *number + 1;
  return out;
}

std::string_view without_wildcards(std::string_view pattern) {
  pattern.remove_prefix(std::min(pattern.size(), pattern.find_first_not_of('%')));
  return pattern.substr(0, pattern.find_last_not_of('%') + 1);
}

class ConditionParser {
 public:
  explicit ConditionParser(SearchQuery& query) : query_(query) {}

  // `is_required`: every result meets it.
  Outcome<SearchCondition> parse(const XmlNode& node, bool is_required) {
    using enum SearchCondition::Kind;
    if (++count_ > kSearchConditionsMax) return unsupported_search(fmt::format("more than {} conditions", kSearchConditionsMax));
    const std::string& name = node.name.local;
    if (name != "and" && name != "or" && name != "not") return parse_comparison(node, is_required);
    SearchCondition out;
    out.kind = name == "and" ? all : name == "or" ? any : none;
    for (const XmlNode& child : node.children) {
      if (!child.is_element()) continue;
      TRY(SearchCondition part, parse(child, is_required && out.kind == all));
      out.parts.push_back(std::move(part));
    }
    return out;
  }

 private:
  Outcome<SearchCondition> parse_comparison(const XmlNode& node, bool is_required) {
    using enum SearchCondition::Kind;
    using enum SearchQuery::Source;
    const std::string &name = node.name.local, &property = property_in(node), literal = text_in(node, "literal");
    const bool is_equal = name == "eq", is_like = name == "like";
    if (is_equal || name == "lt" || name == "lte" || name == "gt" || name == "gte") {
      if (property == "getlastmodified") return parse_range(name, seconds, literal);
      if (property == "size") return parse_range(name, size, literal);
    }
    if (name == "is-collection") return of_type(type_is, kFolderType);
    if (property == "getcontenttype" && is_equal) return of_type(type_is, literal);
    const std::string_view inner = without_wildcards(literal);
    if (property == "getcontenttype" && is_like && literal.ends_with('%') && literal.find('%') == inner.size()) {
      return of_type(type_begins, inner);
    }
    if (is_required && !std::exchange(has_source_, true)) {
      if (property == "favorite" && is_equal && (literal == "yes" || literal == "1")) return read_from(favorites, {});
      if (property == "fileid" && is_equal) return read_from(file_id, literal);
      if (property == "displayname" && is_like && literal.starts_with('%') && literal.ends_with('%')) {
        return read_from(names, trim(inner).empty() ? "*" : trim(inner));
      }
    }
    return unsupported_search(fmt::format("this use of '{}' on '{}'", name, property));
  }

  static SearchCondition of_type(SearchCondition::Kind kind, std::string_view type) {
    SearchCondition out;
    out.kind = kind;
    out.type = type;
    return out;
  }

  Outcome<SearchCondition> read_from(SearchQuery::Source source, std::string_view text) {
    if (text.size() > objects::kNameBytesMax) return unsupported_search("more than 255 bytes of text");
    query_.source = source;
    query_.text = text;
    return SearchCondition();
  }

  SearchQuery& query_;
  std::size_t count_ = 0;
  bool has_source_ = false;
};

Outcome<> read_selection(const XmlNode& list, webdav::PropertyQuery& out) {
  if (list.is_element()) out.kind = webdav::PropertyQuery::Kind::listed;
  for (const XmlNode& property : list.children) {
    if (!property.is_element() || std::ranges::count(out.names, property.name) != 0) continue;
    if (out.names.size() == webdav::kNamedPropertiesMax) return unsupported_search("so many properties");
    out.names.push_back(property.name);
  }
  return {};
}

Outcome<> read_scope(const XmlNode& scope, SearchQuery& out) {
  const std::string href = text_in(scope, "href"), depth = text_in(scope, "depth");
  constexpr std::string_view kFiles = "/files/";
  if (!href.starts_with(kFiles) || (depth != "infinity" && !depth.empty())) {
    return unsupported_search("a scope other than /files/USER/PATH at the depth infinity");
  }
  const std::size_t slash = std::min(href.size(), href.find('/', kFiles.size()));
  out.user = href.substr(kFiles.size(), slash - kFiles.size());
  TRY(out.scope, parse_tree_path(std::string_view(href).substr(slash)));
  return {};
}

}  // namespace

bool SearchCondition::holds(const SearchFacts& facts) const {
  const auto part_holds = [&](const SearchCondition& part) { return part.holds(facts); };
  switch (kind) {
    case Kind::all: return std::ranges::all_of(parts, part_holds);
    case Kind::any: return std::ranges::any_of(parts, part_holds);
    case Kind::none: return std::ranges::none_of(parts, part_holds);
    case Kind::type_is: return facts.type == type;
    case Kind::type_begins: return facts.type.starts_with(type);
    case Kind::seconds: return facts.seconds >= from && facts.seconds < below;
    case Kind::size: break;
  }
  return facts.type != kFolderType && facts.size >= from && facts.size < below;
}

Outcome<SearchQuery> parse_search(std::string_view body) {
  TRY(const XmlNode root, webdav::parse_xml(body));
  const XmlNode& search = element_in(root, "basicsearch");
  SearchQuery out;
  TRY_OK(read_selection(element_in(element_in(search, "select"), "prop"), out.properties));
  TRY_OK(read_scope(element_in(element_in(search, "from"), "scope"), out));
  TRY(out.condition, ConditionParser(out).parse(element_in(element_in(search, "where")), true));
  const XmlNode& order = element_in(element_in(search, "orderby"), "order");
  if (order.is_element() && (property_in(order) != "getlastmodified" || !element_in(order, "descending").is_element())) {
    return unsupported_search("an order other than the newest first");
  }
  const XmlNode& limit = element_in(search, "limit");
  out.offset = parse_u64(text_in(limit, "firstresult")).value_or(0);
  if (const auto most = parse_u64(text_in(limit, "nresults")); most > 0U) out.limit = *most;
  return out;
}

Outcome<SearchQuery> parse_filter_report(std::string_view body) {
  TRY(const XmlNode root, webdav::parse_xml(body));
  const XmlNode& rules = element_in(root, "filter-rules");
  if (root.name.local != "filter-files" || text_in(rules, "favorite") != "1" ||
      std::ranges::count_if(rules.children, &XmlNode::is_element) != 1) {
    return unsupported_search("a report other than that of favorites");
  }
  SearchQuery out;
  out.source = SearchQuery::Source::favorites;
  TRY_OK(read_selection(element_in(root, "prop"), out.properties));
  return out;
}

}  // namespace gabion::gateway::nextcloud
