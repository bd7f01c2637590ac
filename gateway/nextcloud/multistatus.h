// Multistatus writes a 207 response in the form that the apps read: with the prefixes "d", "oc" and "nc", which iOS matches
// literally, and with the properties that were found first. It belongs to the request's task.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/nextcloud/properties.h"
#include "gateway/nextcloud/request.h"
#include "gateway/webdav/bodies.h"
#include "gateway/webdav/long_response.h"

namespace gabion::gateway::nextcloud {

inline constexpr std::string_view kOwnCloudSpace = "http://owncloud.org/ns";
inline constexpr std::string_view kNextcloudSpace = "http://nextcloud.org/ns";

class Multistatus {
 public:
  Multistatus(Request& request, const webdav::PropertyQuery& query);

  // Whether the request names the property, as in "oc:favorite".
  bool is_named(std::string_view property) const;
  // `href` is percent-encoded. It may send what was added, as flush() does.
  task<Outcome<>> add(std::string_view href, const Properties& properties);
  // Sends what was added. A failure after this cuts the response off, which every client notices.
  task<Outcome<>> flush() { return response_.flush(); }
  task<Outcome<>> finish() { return response_.finish("</d:multistatus>\n"); }

 private:
  struct Named {
    std::string prefixed;  // empty in another namespace
    std::string missing;   // its empty element
  };

  const webdav::PropertyQuery::Kind kind_;
  std::vector<Named> named_;
  webdav::LongResponse response_;
};

// Reads the body of a PROPFIND.
task<Outcome<webdav::PropertyQuery>> read_property_query(Request& request);

}  // namespace gabion::gateway::nextcloud
