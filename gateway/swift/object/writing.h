// The steps that all ways of writing an object share.
#pragma once

#include <string>
#include <string_view>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

// Checks the object's name, reads If-None-Match into `options`, and admits the request to its container. `options` must outlive
// the request's writes.
task<Outcome<>> open_for_writing(const Service& service, Request& request, objects::WriteOptions& options);
// Archives the object that is replaced, if the container has an archive, and stores the new one.
task<Outcome<objects::Stored>> store_object(const Service& service, const Request& request, objects::Body& body,
                                            const objects::WriteOptions& options);
// 201, with the headers of the new version.
task<Outcome<>> respond_created(Request& request, const metadata::Version& version);
// Makes `attributes` a symlink by the request's X-Symlink-Target headers. A static link is checked against its target.
task<Outcome<>> read_symlink(const Service& service, Request& request, metadata::Version& attributes);
// The value of a header such as X-Copy-From: 412 unless it is a percent-encoded "CONTAINER/OBJECT".
Outcome<ObjectPath> read_path_header(const Request& request, std::string_view name);
// The same for X-Copy-From-Account and its like, or else the request's account.
Outcome<std::string> read_account_header(const Request& request, std::string_view name);

}  // namespace gabion::gateway::swift
