// Installers offers signed-in users the installers of the sync client that the operator has put into a directory. They are
// recognized by their extensions, and the directory is read at each request. Thread-safe; it must outlive its tasks.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <string>
#include <utility>

#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

class Installers {
 public:
  explicit Installers(std::string directory) : directory_(std::move(directory)) {}

  // {"items": [{"name", "system", "bytes"}]}, by name. A directory that cannot be read is logged, and has none.
  task<json::object> list();
  // Responds with the file, unless list() would not have it. `name` is percent-encoded.
  task<Outcome<>> send(http::Exchange& exchange, std::string name);

 private:
  const std::string directory_;
  asio::thread_pool reader_{1};  // the directory may be on a slow share
};

}  // namespace gabion::gateway::console
