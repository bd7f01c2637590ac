// Reads what S3 servers answer. Pure. An answer that makes no sense is Errc::unavailable, as a proxy or a restart may cause it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/s3/client.h"

namespace gabion::s3client {

// An answer that is not a success.
struct Refusal {
  Refusal() = default;
  Error error;
  std::string region;  // that the server wants requests signed for; empty: it names none
};

// `what` describes the request: "PUT photos/a.jpg at s3.example.com".
Refusal parse_refusal(const Answer& answer, std::string_view what);
bool is_error_document(std::string_view body);
// Letters, digits, '-', '_' and '.'; at most 64.
bool is_region(std::string_view text);
std::string unquoted(std::string_view etag);

Result<Listing> parse_objects(std::string_view body);
Result<Listing> parse_versions(std::string_view body);
// Appends the page's buckets, and returns the token of the next page, or an empty one.
Result<std::string> parse_buckets(std::string_view body, std::vector<ListedBucket>& out);
// The text of a child of the root element, which must not be empty.
Result<std::string> parse_field(std::string_view body, const char* root, const char* name);

// Whether a lifecycle configuration takes away current objects without tags below the prefix.
bool expires_or_archives(std::string_view lifecycle, std::string_view prefix);

}  // namespace gabion::s3client
