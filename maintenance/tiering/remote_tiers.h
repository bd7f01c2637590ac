// RemoteTiers makes the requests to the remotes of all tiers. A block is the object PREFIX/TIER/BLOCK. Thread-safe; `core`
// outlives it.
#pragma once

#include "client/s3/probe.h"
#include "gateway/data/core.h"
#include "maintenance/remotes/place.h"

namespace gabion::tiering {

namespace data = gateway::data;
using metadata::Tier;

remotes::Place place_of(const Tier& tier);
// What a remote must be able to do for the tier.
s3client::Probe trial_of(const Tier& tier);

class RemoteTiers final : public data::TierStore {
 public:
  using Connect = std::function<task<Result<std::shared_ptr<s3client::Client>>>(Context, std::string remote)>;

  RemoteTiers(data::Core& core, Connect connect) : core_(core), connect_(std::move(connect)) {}
  // Ends all requests.
  void stop() { stopped_->store(true); }

  task<Result<std::vector<Bytes>>> read(Context ctx, data::BlockRef block, std::size_t begin, std::size_t end) override;
  task<Result<std::uint32_t>> stat(Context ctx, data::BlockRef block) override;
  task<Result<Page>> list(Context ctx, std::uint64_t tier, std::string after) override;

  // Succeeds only once the remote has shown that it holds exactly these bytes. Returns Block.etag_crc.
  task<Result<std::uint32_t>> write(Context ctx, Tier tier, std::string name, Bytes sealed);
  // With all versions that the remote keeps of it.
  task<Result<void>> erase(Context ctx, Tier tier, std::string name);

  static constexpr std::string_view kOwnerObject = "owner", kProbeObject = "probe";
  task<Result<std::string>> read_token(Context ctx, Tier tier);  // empty: there is none
  task<Result<void>> write_token(Context ctx, Tier tier, std::string token);

 private:
  class Request;
  struct KnownProof {
    s3client::UploadProof proof = s3client::UploadProof::download;
    std::weak_ptr<s3client::Client> client;  // another one may reach another server
    TimePoint until;
  };
  using Step = std::function<task<Result<void>>(Request&)>;

  // Runs `step`, again if the connection breaks. A request ends after `timeout` without progress.
  task<Result<void>> run(Context ctx, const Tier& tier, std::string_view name, Duration timeout, Step step);
  task<Result<void>> run_for_block(Context ctx, data::BlockRef block, Step step);
  task<Result<s3client::UploadProof>> upload_proof(Context ctx, const Tier& tier);

  data::Core& core_;
  const Connect connect_;
  const std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  // By tier: until when background reads fail at once, so that a scrub or a backup does not wait for each block.
  std::map<std::uint64_t, TimePoint> avoided_until_;
  std::map<std::uint64_t, KnownProof> proofs_;  // by tier
};

}  // namespace gabion::tiering
