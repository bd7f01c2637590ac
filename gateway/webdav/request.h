// Request is one WebDAV request: what it names and how it is answered. It lives on the request's task.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/objects/envelope.h"
#include "gateway/webdav/headers.h"
#include "gateway/webdav/location.h"

namespace gabion::gateway::webdav {

inline constexpr std::string_view kXmlType = "application/xml; charset=utf-8";
inline constexpr std::string_view kTextType = "text/plain; charset=utf-8";

struct Method;

// Another dialect of WebDAV derives from it.
class Request : public objects::HttpCall {
 public:
  explicit Request(http::Exchange& connection) : HttpCall(connection) {}

  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  task<void> write_error(const Failure& error) override;

  // The access key and its secret, as the client has sent them.
  virtual std::optional<BasicCredentials> credentials() const { return parse_basic(head.get("authorization")); }
  // Called before the response to a request that reads or writes one file or folder.
  virtual void announce(const metadata::Version& /*version*/) {}

  // The next bytes of the body; empty at its end.
  task<Outcome<ByteView>> read_piece();
  // The whole body, of at most kXmlBodyBytesMax.
  task<Outcome<std::string>> read_xml();
  task<Outcome<>> respond_empty(int status);
  task<Outcome<>> respond_xml(int status, std::string root);

  const Method* method = nullptr;  // nullptr: it is not supported
  Location location;               // empty also for the root of the server
  std::vector<IfList> if_lists;
  bool must_be_new = false;  // a PUT replaces nothing, as with "If-None-Match: *"
  std::string destination;   // of COPY and MOVE, for the audit log
  std::string claimed_key;   // of a failed sign-in, likewise
};

}  // namespace gabion::gateway::webdav
