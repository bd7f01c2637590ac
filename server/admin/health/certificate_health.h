// The health problem for a fault of a certificate that a node shows to its clients. Pure.
#pragma once

#include "common/ids.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "server/admin/problem.h"

namespace gabion::serve {

Problem certificate_problem(NodeId node, const metadata::cluster::CertificateFault& fault);

}  // namespace gabion::serve
