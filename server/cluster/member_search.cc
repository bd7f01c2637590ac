#include "server/cluster/member_search.h"

#include <set>
#include <utility>

#include "common/log.h"

namespace gabion::serve {

MemberSearch::MemberSearch(Options options, Executor executor) : options_(std::move(options)), executor_(std::move(executor)) {
  if (options_.port.connected() && !options_.addresses.empty()) spawn(executor_, gate_, "search for members", run());
}

MemberSearch::~MemberSearch() {
  stopping_.set();
  block_on(executor_, gate_.close());
}

task<bool> MemberSearch::find(const metadata::NodeInfo& member) {
  const NodeId node{member.id()};
  for (const std::string& address : options_.addresses) {
    if (stopping_ || !co_await options_.port.answers_at(node, address)) continue;
    // A load balancer leads to the member only some of the time.
    if (address == member.address() || co_await options_.port.answers_at(node, member.address())) co_return true;
    LOG(info, "serve", "found a node at another address", field("node", to_string(node)), field("address", address));
    options_.port.redirect(node, member.address(), address);
    options_.port.set_peers(options_.state);
    co_return true;
  }
  co_return false;
}

task<void> MemberSearch::run() {
  std::set<NodeId> found = {options_.self};
  for (; !stopping_; co_await stopping_.sleep(options_.clock, std::chrono::seconds(1))) {
    for (const metadata::NodeInfo& node : options_.state.nodes()) {
      const bool is_wanted = node.metadata() && !node.out() && !node.fenced() && !found.contains(NodeId{node.id()});
      if (is_wanted && co_await find(node)) found.insert(NodeId{node.id()});
    }
  }
}

}  // namespace gabion::serve
