#include "gateway/s3/tags.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kKeyMax = 128;  // characters, as the next
constexpr std::size_t kValueMax = 256;
constexpr std::string_view kTaggingHeader = "x-amz-tagging";
constexpr ErrorCode kInvalidTag{"InvalidTag", 400, "The tag provided was not a valid tag."};

bool is_allowed(char c) {
  const bool alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  return alphanumeric || static_cast<unsigned char>(c) >= 0x80 || std::string_view(" _.:/=+-@").find(c) != std::string_view::npos;
}

// Whether it is UTF-8 of at most so many characters that tags may have.
bool is_tag_text(std::string_view text, std::size_t characters_max) {
  const auto begins_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; };
  return std::all_of(text.begin(), text.end(), is_allowed) && is_valid_utf8(text) &&
         static_cast<std::size_t>(std::count_if(text.begin(), text.end(), begins_character)) <= characters_max;
}

bool has_key(const TagSet& tags, std::string_view key) {
  return std::any_of(tags.begin(), tags.end(), [&](const metadata::Pair& tag) { return tag.name() == key; });
}

S3Result<> add_tag(TagSet& tags, std::string key, std::string value, int tags_max) {
  if (key.empty() || !is_tag_text(key, kKeyMax)) {
    return S3Error(kInvalidTag, "The TagKey you have provided is invalid").with("TagKey", is_valid_utf8(key) ? key : "");
  }
  if (!is_tag_text(value, kValueMax)) {
    return S3Error(kInvalidTag, "The TagValue you have provided is invalid")
        .with("TagKey", key)
        .with("TagValue", is_valid_utf8(value) ? value : "");
  }
  if (to_lower(key).starts_with("aws:")) {
    const char* const message = tags_max == kObjectTagsMax ? "Your TagKey cannot be prefixed with aws:"
                                                           : "System tags cannot be added/updated by requester";
    return S3Error(kInvalidTag, message).with("TagKey", key);
  }
  if (has_key(tags, key)) return S3Error(kInvalidTag, "Cannot provide multiple Tags with the same key").with("TagKey", key);
  if (tags.size() == tags_max) {
    return S3Error(kInvalidTag, "There can be at most " + std::to_string(tags_max) + " tags.");
  }
  metadata::Pair& tag = *tags.Add();
  tag.set_name(std::move(key));
  tag.set_value(std::move(value));
  return {};
}

S3Error invalid_header(std::string_view header) {
  return S3Error(kInvalidArgument, "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters "
                                   "without tag name duplicates.")
      .with("ArgumentName", std::string(kTaggingHeader))
      .with("ArgumentValue", is_valid_utf8(header) ? std::string(header) : std::string());
}

}  // namespace

S3Result<TagSet> parse_tags(const XmlElement& set, int tags_max) {
  TagSet out;
  for (const XmlElement& element : set.children()) {
    const XmlElement key = element.child("Key"), value = element.child("Value");
    if (element.name() != "Tag" || !key.exists() || !value.exists()) return S3Error(kMalformedXML);
    TRY_OK(add_tag(out, key.text(), value.text(), tags_max));
  }
  return out;
}

S3Result<TagSet> parse_tagging(std::string body, int tags_max) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "Tagging"));
  if (document.root().children().empty()) return TagSet();
  const XmlElement set = document.root().child("TagSet");
  if (!set.exists()) return S3Error(kMalformedXML);
  return parse_tags(set, tags_max);
}

S3Result<TagSet> parse_tag_header(std::string_view header) {
  TagSet out;
  if (header.empty()) return out;
  for (const std::string_view pair : split(header, '&')) {
    if (pair.empty()) continue;
    const auto equals = pair.find('=');
    auto key = percent_decode(pair.substr(0, equals), Plus::space);
    auto value = percent_decode(equals == std::string_view::npos ? std::string_view() : pair.substr(equals + 1), Plus::space);
    if (!key || key->empty() || !value || has_key(out, *key)) return invalid_header(header);
    // Pairs that are joined by another character than '&', as in "a=1,b=2".
    if (equals != pair.rfind('=') && !is_tag_text(*value, kValueMax)) return invalid_header(header);
    TRY_OK(add_tag(out, *std::move(key), *std::move(value), kObjectTagsMax));
  }
  return out;
}

void write_tags(XmlWriter& xml, const TagSet& tags) {
  for (const metadata::Pair& tag : tags) {
    xml.open("Tag");
    xml.text("Key", tag.name());
    xml.text("Value", tag.value());
    xml.close("Tag");
  }
}

std::string tagging_xml(const TagSet& tags) {
  XmlWriter xml("Tagging");
  xml.open("TagSet");
  write_tags(xml, tags);
  xml.close("TagSet");
  return std::move(xml).finish();
}

std::string tag_header(const TagSet& tags) {
  std::string out;
  for (const metadata::Pair& tag : tags) {
    if (!out.empty()) out.push_back('&');
    percent_append(out, tag.name(), Slash::encode);
    out.push_back('=');
    percent_append(out, tag.value(), Slash::encode);
  }
  return out;
}

}  // namespace gabion::gateway::s3
