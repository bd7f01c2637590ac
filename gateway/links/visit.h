// Visit is one request to a share link, under /_s/TOKEN: the link, the visitor's session, and how the request is answered. It
// lives on the request's task. The token is a secret in the request's path, so nothing here passes the path on to a log.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "gateway/aws/uri.h"
#include "gateway/links/link.pb.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"
#include "gateway/objects/envelope.h"

namespace gabion::gateway::links {

inline constexpr s3::ErrorCode kNoSuchFile{"NoSuchFile", 404, "The link has no such file or folder."};
inline constexpr s3::ErrorCode kNotPermitted{"NotPermitted", 403, "The link does not permit this."};
inline constexpr s3::ErrorCode kBadVisit{"InvalidArgument", 400, "The request is malformed."};

struct Route;

class Visit final : public objects::HttpCall {
 public:
  Visit(const Service& of, http::Exchange& connection) : HttpCall(connection), service(of) {}

  objects::Transport transport() const override;
  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  // Shows a visitor only the messages of this folder's own codes: those of the object layer name users, disks and paths.
  task<void> write_error(const Failure& error) override;

  // Reads the link into `link` and its file or folder into `top`, as the link's creator. kNoSuchLink whatever has ended it.
  task<Outcome<>> admit();
  // The same during a transfer. Both ignore the expiry, so a transfer that has begun can finish.
  // For a download, between two reads: the visit takes the creator's present rights.
  task<Outcome<>> renew_rights();
  // For an upload: AccessDenied also if the creator may not write `subject` any more.
  task<Outcome<>> recheck_upload();
  bool has_expired() const;
  // Applies `edit` to the stored link atomically. It may run more than once, and must change nothing if it fails.
  task<Outcome<>> change_link(std::function<Outcome<>(Record& stored)> edit);

  // Takes the session that the request presents, if it is valid.
  void find_session();
  // Starts one, and sets its cookie unless that could give a code away. Returns when it ends.
  WallMicros begin_session();

  // A query parameter, decoded; empty if it is absent.
  std::string parameter(std::string_view name) const;
  // "/_s/TOKEN", behind the path of disk.url.
  std::string base() const;
  // The next bytes of an upload; empty at its end.
  task<Outcome<ByteView>> read_upload();
  // The body of a request that is no upload.
  task<Outcome<std::string>> read_small_body();

  task<Outcome<>> respond_json(boost::json::value body, int status = 200);
  // The page is the same for every link and failure. Its script asks the other routes what to show.
  task<Outcome<>> respond_page(int status);

  const Service& service;
  s3::RequestTarget target;
  const Route* route = nullptr;
  std::string token, id;
  Record link;
  objects::Entry top;
  std::string session;  // empty: the visitor has none
  std::string subject;  // the path in the disk that the request is about, for the logs

 private:
  task<Outcome<>> read_link();
  task<Outcome<>> authorize(objects::Call& call);
  bool takes_cookie() const;

  std::string disk_name_;
};

}  // namespace gabion::gateway::links
