// Tells web pages, which may not use WebDAV, from browser extensions and applications with a built-in browser, which may. A
// browser adds the credentials that it remembers to a page's requests; an application sends those that its user gave it. Pure.
#pragma once

#include <string_view>

#include "gateway/http/exchange.h"

namespace gabion::gateway::webdav {

// Whether the value of an Origin header has a scheme that no web page has, as "moz-extension://ID" and "app://NAME" do.
bool is_application_origin(std::string_view origin);

enum class Sender {
  program,      // no browser, or an extension that Chrome does not mark
  application,  // by its Origin
  window,       // a browser that opens the URL; it remembers the credentials
  same_origin,  // a page that S3 serves here, or the GET of a Firefox extension: they send the same headers
  page,
};
Sender sender_of(const http::RequestHead& head);

}  // namespace gabion::gateway::webdav
