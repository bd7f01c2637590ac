#include "server/admin/described.h"

namespace gabion::serve {

boost::json::object document(std::string_view kind) {
  boost::json::object out;
  out["apiVersion"] = kApiVersion;
  out["kind"] = kind;
  return out;
}

}  // namespace gabion::serve
