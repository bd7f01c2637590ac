// A probe tests the way to a node over a connection of its own. So it does not wait behind other calls, and a large packet that
// is lost stalls nothing else.
#pragma once

#include "common/rpc/connection.h"
#include "common/rpc/dial.h"

namespace gabion::rpc {

// On the thread of the host and the dialer. `timeout` is for each step: the handshake, and the call.
task<ProbeResult> probe_peer(ConnectionHost& host, Dialer& dialer, PeerAddress to, Duration timeout);

}  // namespace gabion::rpc
