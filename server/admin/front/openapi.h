// The OpenAPI 3.1 description of the admin API, derived from its routing table. docs/reference/admin-openapi.json is a copy,
// from which the web application's types are generated. Thread-safe.
#pragma once

#include "server/admin/admin_part.h"

namespace gabion::serve {

// The route that describes those of `parts`, which must outlive it.
AdminRoutes description_routes(const AdminParts& parts);

}  // namespace gabion::serve
