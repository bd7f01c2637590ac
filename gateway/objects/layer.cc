#include "gateway/objects/layer.h"

#include "gateway/objects/rules/backend.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {

Layer::Layer(Options options, metadata::Metadata& metadata, data::DataStore& data, iam::CredentialSource& credentials,
             Clock& clock, Rng& rng, Companions companions)
    : backend_(std::make_unique<Backend>(std::move(options), metadata, data, credentials, clock, rng, std::move(companions))),
      buckets(*backend_, backend_->documents),
      objects(*backend_),
      uploads(*backend_),
      disks(*backend_),
      trees(*backend_) {}

Layer::~Layer() = default;

const Options& Layer::options() const { return backend_->options; }
Clock& Layer::clock() const { return backend_->clock; }
Rng& Layer::rng() const { return backend_->rng; }
iam::CredentialSource& Layer::credentials() const { return backend_->credentials; }
s3::Md5Lanes* Layer::md5_lanes() const { return backend_->md5_lanes(); }

task<Outcome<>> Layer::catch_up(Context ctx) const {
  if (backend_->credentials.current()) co_return Outcome<>();
  const auto caught_up = co_await backend_->credentials.catch_up(ctx);
  if (!caught_up) co_return Failure(s3::kServiceUnavailable, "Account data is temporarily unavailable. Please try again.");
  co_return Outcome<>();
}

}  // namespace gabion::gateway::objects
