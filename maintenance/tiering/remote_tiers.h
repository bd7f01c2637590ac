// RemoteTiers makes the requests to the remotes of all tiers. A block is the object PREFIX/TIER/BLOCK. Thread-safe; `core`
// outlives it.
#pragma once

#include "client/s3/client.h"
#include "gateway/data/core.h"

namespace gabion::tiering {

namespace data = gateway::data;
using metadata::Tier;

class RemoteTiers final : public data::TierStore {
 public:
  using Connect = std::function<task<Result<std::shared_ptr<s3client::Client>>>(Context, std::string remote)>;

  RemoteTiers(data::Core& core, Connect connect) : core_(core), connect_(std::move(connect)) {}
  // Ends all requests.
  void stop() { stopped_->store(true); }

  task<Result<std::vector<Bytes>>> read(Context ctx, data::BlockRef block, std::size_t begin, std::size_t end) override;
  task<Result<std::uint32_t>> stat(Context ctx, data::BlockRef block) override;

  // Succeeds only once the remote has shown that it holds exactly these bytes. Returns Block.etag_crc.
  task<Result<std::uint32_t>> write(Context ctx, Tier tier, std::string name, Bytes sealed);
  // With all versions that the remote keeps of it.
  task<Result<void>> erase(Context ctx, Tier tier, std::string name);
  // Tries every operation that a tier needs.
  task<Result<void>> probe(Context ctx, Tier tier);
  // Fails if the remote shows a lifecycle rule that would delete or archive the blocks.
  task<Result<void>> check_rules(Context ctx, Tier tier);
  // The first names in the tier's folder.
  task<Result<std::vector<std::string>>> list(Context ctx, Tier tier);

  static constexpr std::string_view kOwnerObject = "owner";
  task<Result<std::string>> read_token(Context ctx, Tier tier);  // empty: there is none
  task<Result<void>> write_token(Context ctx, Tier tier, std::string token);

 private:
  class Request;
  using Step = std::function<task<Result<void>>(Request&)>;

  // Runs `step`, again if the connection breaks. A request ends after `patience` without progress.
  task<Result<void>> run(Context ctx, const Tier& tier, std::string_view name, Duration patience, Step step);
  task<Result<void>> run_for_block(Context ctx, data::BlockRef block, Step step);

  data::Core& core_;
  const Connect connect_;
  const std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  // By tier: until when background reads fail at once, so that a scrub or a backup does not wait for each block.
  std::map<std::uint64_t, TimePoint> avoided_until_;
};

}  // namespace gabion::tiering
