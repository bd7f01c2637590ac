// Which access key a request says it is signed with, for the record of one that was refused. Believes everything; never gives a
// signature or a token. Pure.
#pragma once

#include <string>

#include "gateway/http/exchange.h"
#include "gateway/iam/credentials.h"

namespace gabion::gateway::s3 {

std::string claimed_access_key(const http::RequestHead& head);  // "" when it names none
// `key` if `known` has it or it has the form of a key id. Otherwise "", as it may be a secret in the wrong field. `known` may be
// nullptr.
std::string loggable_access_key(std::string key, const iam::CredentialSource* known);

}  // namespace gabion::gateway::s3
