// Guards the switch to s3.leading_slash = "drop", after which a request for a stored key "/a" would reach "a".
#pragma once

#include "metadata/metadata.h"

namespace gabion::serve {

// invalid: the setting is new, and a bucket has such a key. A record remembers that the check has passed, so that a key which a
// tenant stores through Swift later cannot keep the node from starting.
task<Result<void>> check_leading_slash(bool drops, metadata::Metadata& metadata, Clock& clock);

}  // namespace gabion::serve
