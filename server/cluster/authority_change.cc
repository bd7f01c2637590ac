#include "server/cluster/authority_change.h"

#include <algorithm>

#include "server/cluster/joining.h"

namespace gabion::serve {
namespace {

using metadata::AuthorityChange;
using metadata::ClusterState;

bool has_taken(const AuthorityChange& change, std::uint32_t node) {
  return std::find(change.nodes().begin(), change.nodes().end(), node) != change.nodes().end();
}

bool all_have_taken(const ClusterState& state) {
  return std::all_of(state.nodes().begin(), state.nodes().end(),
                     [&](const metadata::NodeInfo& node) { return has_taken(state.authority_change(), node.id()); });
}

void end_step(ClusterState& state) {
  AuthorityChange& change = *state.mutable_authority_change();
  if (change.key().empty()) {  // all have certificates from the new authority: the old one is nobody's any more
    state.clear_authority_change();
    return;
  }
  state.mutable_authority_certificate()->swap(*change.mutable_certificate());
  state.set_authority_key(change.key());
  change.clear_key();
  change.clear_nodes();
}

}  // namespace

std::string trusted_authorities(const ClusterState& state) {
  return state.authority_certificate() + state.authority_change().certificate();
}

Result<void> begin_authority_change(ClusterState& state, const MasterKeys& master, Clock& clock, Rng& rng) {
  TRY_OK(open_authority(state, master));
  if (state.has_authority_change()) return Error(Errc::conflict, "the cluster CA is already being rotated");
  const auto id = ClusterId::from_raw(state.cluster_id());
  if (!id) return Error(Errc::corrupt, "the cluster's state has no cluster id");
  ClusterState next;
  set_authority(next, pki::Authority::create(*id, clock, rng), master, rng);
  state.mutable_authority_change()->set_certificate(next.authority_certificate());
  state.mutable_authority_change()->set_key(next.authority_key());
  return {};
}

bool follows_authority(const Membership& membership, const ClusterState& state) {
  // The chain ends with who signed it.
  return membership.authority() == trusted_authorities(state) &&
         membership.certificate().ends_with(state.authority_certificate());
}

bool has_step_to_take(const ClusterState& heard, NodeId self) {
  if (!heard.has_authority_change()) return false;
  // The last one that the others waited for may have been removed: then nobody else ends the step.
  return !has_taken(heard.authority_change(), static_cast<std::uint32_t>(self)) || all_have_taken(heard);
}

Result<void> take_step(ClusterState& state, const ClusterState& heard, NodeId self) {
  const Error over(Errc::already_exists, "the step has already finished");
  AuthorityChange& change = *state.mutable_authority_change();
  if (change.certificate() != heard.authority_change().certificate()) return over;
  const auto node = static_cast<std::uint32_t>(self);
  const bool known = has_taken(change, node);
  if (!known) change.add_nodes(node);
  if (all_have_taken(state)) end_step(state);
  else if (known) return over;
  return {};
}

}  // namespace gabion::serve
