#include "client/sync/remote/session.h"

#include "client/sync/remote/change_feed.h"
#include "client/sync/remote/job_pool.h"

namespace gabion::sync::remote {

struct Session::Parts {
  Parts(SessionOptions options, Files& files, Traffic& traffic, const Clock& clock, Rng& rng)
      : upstream{std::move(options.server), traffic, clock},
        context{upstream, options.disk, files, StateFolder(options.state_folder), Ids(rng), options.is_on_demand},
        feed(upstream, options.disk, rng, options.wake, options.is_on_demand),
        jobs(context, options.wake, options.abandon_after) {}

  Upstream upstream;
  JobContext context;
  ChangeFeed feed;
  JobPool jobs;
};

Session::Session(SessionOptions options, Files& files, Traffic& traffic, const Clock& clock, Rng& rng)
    : parts_(std::make_unique<Parts>(std::move(options), files, traffic, clock, rng)) {}

Session::~Session() { stop(); }

Feed& Session::feed() { return parts_->feed; }

Jobs& Session::jobs() { return parts_->jobs; }

std::vector<Transfer> Session::transfers() const { return parts_->jobs.transfers(); }

ServerFacts::Known Session::server_facts() const { return parts_->upstream.facts.get(); }

void Session::stop() {
  parts_->feed.stop();
  parts_->jobs.stop();
}

}  // namespace gabion::sync::remote
