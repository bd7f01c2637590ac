#include "gateway/swift/listing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/web/accept.h"

namespace gabion::gateway::swift {
namespace {

// `format` overrides Accept, and an unknown one means plain text.
std::string_view wanted_listing_type(const Request& request) {
  const std::string_view format = request.target.get("format");
  if (format.empty()) return request.head.get("accept");
  if (equals_ignoring_case(format, "json")) return kJsonType;
  return equals_ignoring_case(format, "xml") ? kXmlType : kPlainType;
}

// Like Swift, ignores a limit that is not a number.
Outcome<std::size_t> read_listing_limit(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos) return kListingEntriesMax;
  const auto limit = parse_u64(text);
  if (!limit || *limit > kListingEntriesMax) return Failure(kUnmet, fmt::format("Maximum limit is {}", kListingEntriesMax));
  return *limit;
}

}  // namespace

Outcome<ListingQuery> read_listing_query(const Request& request, bool versions) {
  const Target& target = request.target;
  for (const std::string_view name : {"prefix", "delimiter", "marker", "end_marker", "path"}) {
    if (!is_valid_utf8(target.get(name))) return bad_request(fmt::format("\"{}\" parameter not valid UTF-8", name));
  }
  ListingQuery query;
  using Types = std::span<const std::string_view>;
  const Types offered = versions ? Types(&kJsonType, 1) : Types(front::kReportTypes);
  query.type = front::best_media_type(wanted_listing_type(request), offered);
  if (query.type.empty()) return Failure(kNotAcceptable, fmt::format("The available formats are {}", fmt::join(offered, ", ")));
  TRY(query.limit, read_listing_limit(target.get("limit")));
  query.prefix = target.get("prefix");
  query.delimiter = target.get("delimiter");
  query.reverse = is_true(target.get("reverse"));
  query.after = target.get(query.reverse ? "end_marker" : "marker");
  query.before = target.get(query.reverse ? "marker" : "end_marker");
  // Names have no NUL, and clients append one to a marker to make it inclusive.
  query.after.resize(std::min(query.after.find('\0'), query.after.size()));
  if (const std::size_t nul = query.before.find('\0'); nul != std::string::npos)
    query.before.replace(nul, std::string::npos, "\x01");
  return query;
}

ListingWriter::ListingWriter(std::string_view type, std::string_view root, std::string_view name)
    : type_(type),
      root_(root),
      entry_tag_(root == "account" ? "container" : "object"),
      format_(type == kPlainType ? Format::plain : (type == kJsonType ? Format::json : Format::xml)) {
  if (format_ == Format::json) out_ = "[";
  if (format_ != Format::xml) return;
  out_.append("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<").append(root_).append(" name=\"");
  append_xml_string(out_, name);
  out_.append("\">");
}

void ListingWriter::reserve(std::size_t entries) { out_.reserve(out_.size() + entries * (format_ == Format::plain ? 48 : 224)); }

void ListingWriter::subdir(std::string_view name) {
  if (format_ == Format::plain) {
    out_.append(name).push_back('\n');
  } else if (format_ == Format::json) {
    out_.append(entries_ == 0 ? "{\"subdir\": " : ", {\"subdir\": ");
    append_json_string(out_, name);
    out_.push_back('}');
  } else {
    out_.append("<subdir name=\"");
    append_xml_string(out_, name);
    out_.append("\">");
    text("name", name);
    out_.append("</subdir>");
  }
  ++entries_;
}

bool ListingWriter::begin_entry(std::string_view name) {
  if (format_ == Format::plain) {
    out_.append(name).push_back('\n');
  } else if (format_ == Format::json) {
    out_.append(entries_ == 0 ? "{\"name\": " : ", {\"name\": ");
    append_json_string(out_, name);
  } else {
    out_.append("<").append(entry_tag_).append(">");
    text("name", name);
  }
  ++entries_;
  return format_ != Format::plain;
}

void ListingWriter::open_field(std::string_view field) {
  out_.append(is_json() ? ", \"" : "<").append(field).append(is_json() ? "\": " : ">");
}

void ListingWriter::close_field(std::string_view field) {
  if (!is_json()) out_.append("</").append(field).push_back('>');
}

void ListingWriter::text(std::string_view field, std::string_view value) {
  open_field(field);
  (is_json() ? append_json_string : append_xml_string)(out_, value);
  close_field(field);
}

void ListingWriter::number(std::string_view field, std::uint64_t value) {
  open_field(field);
  const fmt::format_int digits(value);
  out_.append(digits.data(), digits.size());
  close_field(field);
}

void ListingWriter::time(std::string_view field, WallMicros at) {
  open_field(field);
  if (is_json()) out_.push_back('"');
  append_listing_time(out_, at);
  if (is_json()) out_.push_back('"');
  close_field(field);
}

void ListingWriter::flag(std::string_view field, bool value) {
  open_field(field);
  out_.append(value ? "true" : "false");
  close_field(field);
}

void ListingWriter::end_entry() {
  if (is_json()) out_.push_back('}');
  close_field(entry_tag_);
}

task<Outcome<>> ListingWriter::respond(Request& request) {
  if (is_json()) out_.push_back(']');
  if (format_ == Format::xml) close_field(root_);
  if (request.head.method == "HEAD") out_.clear();
  if (!request.target.find("format")) request.exchange.set_header("Vary", "Accept");
  request.exchange.set_header("Accept-Ranges", "bytes");
  const int status = out_.empty() ? 204 : 200;
  return request.respond_document(status, type_, std::move(out_));
}

}  // namespace gabion::gateway::swift
