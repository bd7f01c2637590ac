#include "gateway/swift/web/listing_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::string_view kListingStyle =
    "<style>body{font-family:sans-serif;margin:2em}h1{font-size:1.2em}th{text-align:left}th,td{padding:.15em 2em .15em 0}"
    "h1,.colname{overflow-wrap:anywhere}.colsize,.coldate{white-space:nowrap}a{text-decoration:none}</style>";

std::string style_of(const ListingPage& page) {
  const std::string_view sheet = page.style_sheet;
  if (sheet.empty()) return std::string(kListingStyle);
  std::string url;
  if (sheet.starts_with('/') || sheet.starts_with("http://") || sheet.starts_with("https://")) {
    url = sheet;
  } else {
    for (auto depth = std::ranges::count(page.prefix, '/'); depth > 0; --depth) url += "../";
    url += percent_encode(sheet, Slash::keep);
  }
  return fmt::format(R"(<link rel="stylesheet" type="text/css" href="{}" />)", escape_markup(url));
}

// They could make "a.exe" look like "a.txt". U+202A to U+202E and U+2066 to U+2069 become U+FFFD.
std::string without_bidi_controls(std::string_view name) {
  std::string out(name);
  for (auto at = out.find('\xe2'); at != std::string::npos; at = out.find('\xe2', at + 1)) {
    const std::string_view code = name.substr(at + 1, 2);
    if (code.size() < 2) break;
    const bool overrides = (code >= "\x80\xaa" && code <= "\x80\xae") || (code >= "\x81\xa6" && code <= "\x81\xa9");
    if (overrides) out.replace(at, 3, "\xef\xbf\xbd");
  }
  return out;
}

std::string listing_row(std::string_view attributes, std::string_view link, std::string_view name, std::string_view size = "",
                        std::string_view date = "") {
  return fmt::format(
      R"(<tr {}><td class="colname"><a href="{}">{}</a></td><td class="colsize">{}</td><td class="coldate">{}</td></tr>)"
      "\n",
      attributes, escape_markup(link), escape_markup(without_bidi_controls(name)), size, escape_markup(date));
}

std::string type_classes(std::string_view content_type) {
  std::string classes;
  for (const std::string_view part : split(content_type.substr(0, content_type.find(';')), '/')) {
    classes += " type-" + escape_markup(to_lower(trim(part)));
  }
  return classes;
}

}  // namespace

Result<std::vector<ListingEntry>> parse_listing(std::string_view json) {
  boost::system::error_code error;
  const boost::json::value root = boost::json::parse(json, error);
  Error malformed(Errc::internal, "the container listing is malformed");
  if (!root.is_array()) return malformed;
  std::vector<ListingEntry> entries;
  for (const boost::json::value& item : root.get_array()) {
    if (!item.is_object()) return malformed;
    const auto text = [&](std::string_view name) {
      const auto* const value = item.get_object().if_contains(name);
      return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
    };
    ListingEntry& entry = entries.emplace_back();
    entry.is_folder = item.get_object().contains("subdir");
    entry.name = text(entry.is_folder ? "subdir" : "name");
    entry.content_type = text("content_type");
    entry.last_modified = text("last_modified");
    if (const auto* const bytes = item.get_object().if_contains("bytes")) entry.bytes = bytes->to_number<std::uint64_t>(error);
  }
  return entries;
}

std::string ListingPage::render() const {
  const std::string query = link_query.empty() ? "" : fmt::format("?{}", link_query);
  std::string out = fmt::format(
      "<!DOCTYPE html>\n<html>\n<head>\n<meta charset=\"utf-8\">\n<title>Listing of {0}</title>\n{1}\n</head>\n<body>\n"
      "<h1 id=\"title\">Listing of {0}</h1>\n<table id=\"listing\">\n"
      R"(<tr id="heading"><th class="colname">Name</th><th class="colsize">Size</th><th class="coldate">Date</th></tr>)"
      "\n",
      escape_markup(title), style_of(*this));
  if (has_parent) out += listing_row(R"(id="parent" class="item")", "../" + query, "../");
  for (const bool folders : {true, false}) {
    for (const ListingEntry& entry : entries) {
      if (entry.is_folder != folders || entry.name.size() <= prefix.size()) continue;
      const std::string_view name = std::string_view(entry.name).substr(prefix.size());
      const std::string link = "./" + percent_encode(name, Slash::keep) + query;
      std::string date = entry.last_modified.substr(0, 19);
      std::ranges::replace(date, 'T', ' ');
      out += folders ? listing_row(R"(class="item subdir")", link, name)
                     : listing_row(fmt::format("class=\"item{}\"", type_classes(entry.content_type)), link, name,
                                   format_size(entry.bytes), date);
    }
  }
  out += "</table>\n";
  if (has_more && !entries.empty()) {
    const std::string next = (query.empty() ? "?" : query + "&") + "marker=" + percent_encode(entries.back().name, Slash::keep);
    out += fmt::format("<p id=\"next\"><a href=\"./{}\">Next page</a></p>\n", escape_markup(next));
  }
  return out + "</body>\n</html>\n";
}

}  // namespace gabion::gateway::swift::front
