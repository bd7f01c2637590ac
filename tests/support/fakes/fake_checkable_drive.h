// A CheckableDrive over a ShardStore without segments: every shard is in doubt.
#pragma once

#include "chunkserver/drive_check.h"

namespace gabion::test {

class FakeCheckableDrive final : public chunkserver::CheckableDrive {
 public:
  using Check = chunkserver::DriveCheck;
  explicit FakeCheckableDrive(chunkserver::ShardStore& store) : store_(store) {}

  Check begin_check() const override { return {}; }
  task<Result<Check>> continue_check(Context, Check check, std::size_t) override { co_return check; }
  task<Result<std::vector<chunkserver::CheckedShard>>> list_checked(Context ctx, Check, chunkserver::ShardKey from,
                                                                    std::size_t limit) override {
    CO_TRY(const auto page, co_await store_.list(ctx, from, limit));
    std::vector<chunkserver::CheckedShard> shards;
    shards.reserve(page.shards.size());
    for (const chunkserver::ShardInfo& shard : page.shards) shards.push_back({shard, true});
    co_return shards;
  }
  task<Result<void>> verify(Context ctx, chunkserver::ShardKey key) override {
    ++verified;
    CO_CHECK(co_await store_.read(ctx, key, 0, 0));
    co_return Result<void>();
  }

  std::size_t verified = 0;

 private:
  chunkserver::ShardStore& store_;
};

}  // namespace gabion::test
