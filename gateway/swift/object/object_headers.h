// The headers that describe an object, from a request to the stored version and back. S3 stores the same fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

inline constexpr std::string_view kDeleteMarkerType = "application/x-deleted;swift_versions_deleted=1";

// Applies what the request sends to `attributes`: Content-Type, the stored headers, user metadata, the expiry and
// X-Object-Manifest. What it does not mention stays.
Outcome<> read_object_headers(const Service& service, const Request& request, metadata::Version& attributes);
// Removes what a POST replaces: all of the above but the content type.
void clear_object_headers(metadata::Version& attributes);
// Everything but Content-Type, Content-Length and the ETag.
void set_object_headers(Request& request, const metadata::Version& version);

// The request's object, with its `version-id`.
Outcome<objects::ObjectRef> named_object(const Request& request);
bool is_link(const metadata::Version& version, metadata::LinkKind kind);
// Swift counts a POST as a modification.
WallMicros object_modified(const metadata::Version& version);
std::string_view shown_content_type(std::string_view stored);
std::string quoted_etag(std::string_view etag);
// "/v1/ACCOUNT/CONTAINER/OBJECT", percent-encoded, of a symlink's target.
std::string symlink_path(const Request& request, const metadata::ObjectLink& link);
// Sets Content-Location from "TENANT/CONTAINER/OBJECT".
void set_content_location(Request& request, std::string_view location);

}  // namespace gabion::gateway::swift
