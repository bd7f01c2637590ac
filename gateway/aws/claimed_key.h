// Which access key a request says it is signed with, for the record of one that was refused. Believes everything; never gives a
// signature or a token. Pure.
#pragma once

#include <string>

#include "gateway/http/exchange.h"

namespace gabion::gateway::s3 {

std::string claimed_access_key(const http::RequestHead& head);  // "" when it names none

}  // namespace gabion::gateway::s3
