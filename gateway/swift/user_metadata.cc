#include "gateway/swift/user_metadata.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "gateway/swift/limits.h"

namespace gabion::gateway::swift {
namespace {

struct MetaPrefixes {
  std::string_view set, remove, shown;
};

constexpr MetaPrefixes kMetaPrefixes[] = {{"x-account-meta-", "x-remove-account-meta-", "X-Account-Meta-"},
                                          {"x-container-meta-", "x-remove-container-meta-", "X-Container-Meta-"},
                                          {"x-object-meta-", "x-remove-object-meta-", "X-Object-Meta-"}};

Outcome<> check_metadata_totals(const MetadataChanges& items) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : items) bytes += name.size() + (value ? value->size() : 0);
  if (items.size() > kMetaItemsMax) return bad_request(fmt::format("Too many metadata items; max {}", kMetaItemsMax));
  if (bytes > kMetaBytesMax) return bad_request(fmt::format("Total metadata too large; max {}", kMetaBytesMax));
  return {};
}

Outcome<> check_metadata_item(MetadataOf owner, std::string_view name, std::string_view value) {
  if (name.empty()) return bad_request("Metadata name cannot be empty");
  if (owner != MetadataOf::object && !(is_valid_utf8(name) && is_valid_utf8(value))) {
    return bad_request("Metadata must be valid UTF-8");
  }
  if (name.size() > kMetaNameBytesMax) return bad_request(fmt::format("Metadata name too long: {}", quote(name)));
  if (value.size() > kMetaValueBytesMax) {
    return bad_request(fmt::format("Metadata value longer than {}: {}", kMetaValueBytesMax, quote(name)));
  }
  return {};
}

// S3's forms can store names that no header can have.
bool fits_header_name(std::string_view name) {
  return std::ranges::none_of(name, [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == ':' || c == 0x7f; });
}

}  // namespace

Outcome<MetadataChanges> read_metadata(const http::RequestHead& head, MetadataOf owner) {
  const MetaPrefixes& prefixes = kMetaPrefixes[static_cast<std::size_t>(owner)];
  MetadataChanges changes;
  for (const http::Header& header : head.headers) {
    if (header.value.size() > kHeaderValueBytesMax) return bad_request("Header value too long: " + quote(header.name));
    if (header.name.starts_with(prefixes.remove)) {
      changes.try_emplace(header.name.substr(prefixes.remove.size()));
    } else if (header.name.starts_with(prefixes.set)) {
      std::optional<std::string>& value = changes[header.name.substr(prefixes.set.size())];
      if (value) {
        value->append(",").append(header.value);
      } else if (!header.value.empty() || owner == MetadataOf::object) {
        value = header.value;
      }
    }
  }
  for (const auto& [name, value] : changes) TRY_OK(check_metadata_item(owner, name, value ? *value : std::string_view()));
  TRY_OK(check_metadata_totals(changes));
  return changes;
}

Outcome<> merge_metadata(Pairs& stored, const MetadataChanges& changes) {
  if (changes.empty()) return {};
  MetadataChanges merged = changes;
  for (const metadata::Pair& pair : stored) merged.try_emplace(pair.name(), pair.value());
  std::erase_if(merged, [](const auto& item) { return !item.second; });
  TRY_OK(check_metadata_totals(merged));
  stored.Clear();
  for (auto& [name, value] : merged) {
    metadata::Pair& pair = *stored.Add();
    pair.set_name(name);
    pair.set_value(*std::move(value));
  }
  return {};
}

void set_metadata_headers(Request& request, MetadataOf owner, const Pairs& stored) {
  for (const metadata::Pair& pair : stored) {
    if (!fits_header_name(pair.name())) continue;
    std::string name(kMetaPrefixes[static_cast<std::size_t>(owner)].shown);
    bool begins_word = true;
    for (const char c : pair.name()) {
      const bool is_letter = c >= 'a' && c <= 'z';
      name.push_back(is_letter && begins_word ? static_cast<char>(c - 'a' + 'A') : c);
      begins_word = !is_letter;
    }
    request.set_header(name, pair.value());
  }
}

bool is_temp_url_key(std::string_view name) { return name == "temp-url-key" || name == "temp-url-key-2"; }

std::optional<std::string_view> changed_setting(const http::RequestHead& head, std::string_view name) {
  if (const std::string* value = head.find(std::string("x-").append(name))) return *value;
  if (head.find(std::string("x-remove-").append(name))) return std::string_view();
  return std::nullopt;
}

}  // namespace gabion::gateway::swift
