#include "maintenance/tiering/remote_tiers.h"

#include <fmt/format.h>

#include "common/check.h"
#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "maintenance/remotes/token.h"
#include "metadata/tiers.h"

namespace gabion::tiering {
namespace {

constexpr Duration kAnswerTimeout = std::chrono::seconds(15);
constexpr Duration kUploadTimeout = std::chrono::minutes(30);  // the transport notices a stall earlier
constexpr Duration kSlowFailure = std::chrono::seconds(5);
constexpr Duration kAvoidedFor = std::chrono::minutes(1);
constexpr int kConnectionAttempts = 3;
constexpr Duration kProofKnownFor = std::chrono::hours(24);

bool is_missing_object(const Error& error) {
  return error.code == Errc::not_found && s3client::error_code(error) != "NoSuchBucket";
}

s3client::ObjectName object_of(const Tier& tier, std::string_view name) {
  const std::string key = fmt::format("{}{}{:016x}/{}", tier.prefix(), tier.prefix().empty() ? "" : "/", tier.id(), name);
  return {tier.bucket(), key};
}

}  // namespace

remotes::Place place_of(const Tier& tier) {
  remotes::Place out;
  out.purpose = remotes::Purpose::tier;
  out.name = "class/" + tier.storage_class();
  out.folder = fmt::format("tiers/{:016x}/", tier.id());
  out.use = "storage class " + tier.storage_class() +
            (tier.removed() ? " (until its deleted blocks are erased, or `gabion admin class abandon`)" : "");
  out.remote = tier.remote();
  out.bucket = tier.bucket();
  out.prefix = object_of(tier, {}).key;
  out.is_active = !tier.removed();
  return out;
}

s3client::Probe trial_of(const Tier& tier) {
  s3client::Probe out;
  out.object = object_of(tier, RemoteTiers::kProbeObject);
  out.storage_class = tier.remote_class();
  out.verifies_uploads = out.must_delete = true;
  return out;
}

// The requests about one object.
class RemoteTiers::Request {
 public:
  Request(const RemoteTiers& tiers, std::shared_ptr<s3client::Client> remote, s3client::ObjectName name, Duration timeout)
      : object(std::move(name)),
        clock_(tiers.core_.deps.clock),
        progressed_(std::make_shared<std::atomic<TimePoint>>(clock_.now())) {
    client = s3client::with_stopping(std::move(remote),
                                     [&clock = clock_, progressed = progressed_, stopped = tiers.stopped_, timeout] {
                                       return stopped->load() || clock.now() > progressed->load() + timeout;
                                     });
  }

  task<Result<void>> read(s3client::Range range, std::vector<Bytes>& out) {
    out.clear();
    const auto download = co_await client->get(object, range);
    if (!download && download.error().code == Errc::invalid) {
      CO_TRY(const s3client::ObjectInfo stored, co_await client->head(object));
      if (stored.size < range.offset + range.length) co_return Error(Errc::corrupt, object.key + " is cut short");
    }
    if (!download) co_return download.error();
    for (std::uint64_t left = range.length;;) {
      progressed_->store(clock_.now());
      CO_TRY(Bytes piece, co_await (*download)->next());
      if (piece.empty() && left == 0) co_return Result<void>();
      if (piece.empty() || piece.size() > left) co_return Error(Errc::unavailable, "the answer has the wrong length");
      left -= piece.size();
      out.push_back(std::move(piece));
    }
  }

  // All but `kept`.
  task<Result<void>> erase_versions(std::string kept) {
    s3client::ListOptions options;
    options.prefix = object.key;
    for (bool more = true; more;) {
      CO_TRY(const s3client::Listing page, co_await client->list_versions(object.bucket, options));
      more = false;
      for (const s3client::Listed& version : page.entries) {
        if (version.key != object.key || (!kept.empty() && (version.latest || version.version == kept))) continue;
        CO_CHECK(co_await client->remove(s3client::ObjectName(object.bucket, object.key, version.version)));
        progressed_->store(clock_.now());
        more = page.truncated;
      }
    }
    co_return Result<void>();
  }

  const s3client::ObjectName object;
  std::shared_ptr<s3client::Client> client;

 private:
  Clock& clock_;
  const std::shared_ptr<std::atomic<TimePoint>> progressed_;
};

task<Result<void>> RemoteTiers::run(Context ctx, const Tier& tier, std::string_view name, Duration timeout, Step step) {
  Clock& clock = core_.deps.clock;
  const auto client = co_await connect_(ctx, tier.remote());
  if (!client) co_return client.error().as(Errc::unavailable);
  const s3client::ObjectName object = object_of(tier, name);
  const TimePoint began = clock.now();
  Result<void> done;
  for (int attempt = 0; attempt < kConnectionAttempts; ++attempt) {
    Request request(*this, *client, object, timeout);
    done = co_await step(request);
    if (done || done.error().code != Errc::unavailable || s3client::is_refusal(done.error())) break;
    if (clock.now() > began + timeout) break;
  }
  const std::lock_guard lock(mutex_);
  if (done) {
    avoided_until_.erase(tier.id());
    co_return done;
  }
  const Error& error = done.error();
  const std::string place = fmt::format("{} at {}", tier.storage_class(), metadata::location_of(tier));
  if (is_missing_object(error)) co_return Error(Errc::corrupt, fmt::format("{}: {} is missing", place, object.key));
  if (error.code == Errc::corrupt) co_return error.within(place).as(Errc::corrupt);
  if (timeout == kAnswerTimeout && clock.now() > began + kSlowFailure) avoided_until_[tier.id()] = clock.now() + kAvoidedFor;
  co_return error.with_message(place + ": " + (error.code == Errc::cancelled ? "no answer in time" : error.message))
      .as(Errc::unavailable);
}

task<Result<void>> RemoteTiers::run_for_block(Context ctx, data::BlockRef block, Step step) {
  const auto view = core_.deps.placement.view();
  const Tier* const tier = view->tier(block.tier);
  if (tier == nullptr) co_return Error(Errc::unavailable, "this node has not heard of the block's remote class");
  if (ctx.priority != Priority::interactive) {
    const std::lock_guard lock(mutex_);
    const auto avoided = avoided_until_.find(block.tier);
    if (avoided != avoided_until_.end() && core_.deps.clock.now() < avoided->second) {
      co_return Error(Errc::unavailable, fmt::format("the remote {} does not answer", tier->remote()));
    }
  }
  const std::string name = block.id.to_hex();
  co_return co_await run(ctx, *tier, name, kAnswerTimeout, std::move(step));
}

task<Result<std::vector<Bytes>>> RemoteTiers::read(Context ctx, data::BlockRef block, std::size_t begin, std::size_t end) {
  std::vector<Bytes> out;
  const Step step = [&](Request& request) { return request.read({begin, end - begin}, out); };
  CO_CHECK(co_await run_for_block(ctx, block, step));
  co_return out;
}

task<Result<std::uint32_t>> RemoteTiers::stat(Context ctx, data::BlockRef block) {
  s3client::ObjectInfo stored;
  const Step step = [&](Request& request) -> task<Result<void>> {
    CO_TRY(stored, co_await request.client->head(request.object));
    co_return Result<void>();
  };
  CO_CHECK(co_await run_for_block(ctx, block, step));
  if (stored.size != data::BlockLayout(block).sealed()) co_return Error(Errc::corrupt, "a block has another size at its remote");
  co_return crc32c(0, as_bytes(stored.etag));
}

task<Result<s3client::UploadProof>> RemoteTiers::upload_proof(Context ctx, const Tier& tier) {
  CO_TRY(const auto client, co_await connect_(ctx, tier.remote()));
  KnownProof known;
  {
    const std::lock_guard lock(mutex_);
    known = proofs_[tier.id()];
  }
  if (known.client.lock() == client && core_.deps.clock.now() < known.until) co_return known.proof;
  const Step step = [&](Request& request) -> task<Result<void>> {
    CO_TRY(known.proof, co_await s3client::upload_proof(*request.client, request.object));
    co_return Result<void>();
  };
  CO_CHECK(co_await run(ctx, tier, kProbeObject, kAnswerTimeout, step));
  co_await erase(ctx, tier, std::string(kProbeObject));  // otherwise the next probe does, or the removal of the class
  const std::lock_guard lock(mutex_);
  proofs_[tier.id()] = {known.proof, client, core_.deps.clock.now() + kProofKnownFor};
  co_return known.proof;
}

task<Result<std::uint32_t>> RemoteTiers::write(Context ctx, Tier tier, std::string name, Bytes sealed) {
  const std::string digest = md5(sealed.view());
  s3client::PutOptions options;
  options.final_headers["content-md5"] = base64_encode(as_bytes(digest));
  if (!tier.remote_class().empty()) options.headers["x-amz-storage-class"] = tier.remote_class();
  s3client::ObjectInfo stored;
  const Step step = [&](Request& request) -> task<Result<void>> {
    CO_TRY(const auto accepted, co_await request.client->put(request.object, s3client::Body(sealed), options));
    CO_TRY(stored, co_await request.client->head(request.object));
    if (stored.size == sealed.size() && stored.etag == hex_encode(as_bytes(digest))) co_return Result<void>();
    // The ETag of a remote that encrypts is no MD5, and not every remote checks Content-MD5.
    if (stored.size == sealed.size() && stored.etag == accepted.etag) {
      CO_TRY(const auto proof, co_await upload_proof(ctx, tier));
      if (proof == s3client::UploadProof::digest) co_return Result<void>();
    }
    CO_TRY(const auto download, co_await request.client->get(request.object, std::nullopt));
    CO_TRY(const std::string copy, co_await s3client::read_all(*download, sealed.size()));
    if (copy != sealed.text()) co_return Error(Errc::corrupt, "it stores other bytes than it was sent");
    co_return Result<void>();
  };
  const auto done = co_await run(ctx, tier, name, kUploadTimeout, step);
  if (!done) co_return done.error().as(Errc::unavailable);
  co_return crc32c(0, as_bytes(stored.etag));
}

task<Result<void>> RemoteTiers::erase(Context ctx, Tier tier, std::string name) {
  GABION_CHECK(BlockId::from_hex(name) || name == kOwnerObject || name == kProbeObject, "a tier erases only what it writes");
  const Step step = [](Request& request) -> task<Result<void>> {
    const auto answer = co_await request.client->call(s3client::Request("DELETE", request.object));
    if (!answer && !is_missing_object(answer.error())) co_return answer.error();
    if (answer && answer->header("x-amz-delete-marker") == "true") CO_CHECK(co_await request.erase_versions({}));
    co_return Result<void>();
  };
  co_return co_await run(ctx, tier, name, kAnswerTimeout, step);
}

task<Result<RemoteTiers::Page>> RemoteTiers::list(Context ctx, std::uint64_t tier, std::string after) {
  const auto view = core_.deps.placement.view();
  if (view->tier(tier) == nullptr) co_return Error(Errc::unavailable, "this node has not heard of the remote class");
  Page out;
  const Step step = [&](Request& request) -> task<Result<void>> {
    s3client::ListOptions options;
    options.prefix = request.object.key;
    if (!after.empty()) options.start_after = options.prefix + after;
    // A page can be empty, such as in a long run of delete markers.
    do {
      CO_TRY(const s3client::Listing page, co_await request.client->list_objects(request.object.bucket, options));
      for (const s3client::Listed& entry : page.entries) {
        if (!entry.key.starts_with(options.prefix) || entry.key <= options.prefix + after) continue;
        out.entries.push_back({entry.key.substr(options.prefix.size()), entry.size, crc32c(0, as_bytes(entry.etag))});
      }
      out.more = page.truncated;
      options.after = page.next;
    } while (out.more && out.entries.empty());
    co_return Result<void>();
  };
  CO_CHECK(co_await run(ctx, *view->tier(tier), {}, kAnswerTimeout, step));
  co_return out;
}

task<Result<std::string>> RemoteTiers::read_token(Context ctx, Tier tier) {
  std::string token;
  const Step step = [&](Request& request) -> task<Result<void>> {
    const auto download = co_await request.client->get(request.object, std::nullopt);
    if (!download && is_missing_object(download.error())) co_return Result<void>();
    if (!download) co_return download.error();
    CO_TRY(token, co_await s3client::read_all(**download, remotes::kTokenBytesMax));
    co_return Result<void>();
  };
  CO_CHECK(co_await run(ctx, tier, kOwnerObject, kAnswerTimeout, step));
  co_return token;
}

task<Result<void>> RemoteTiers::write_token(Context ctx, Tier tier, std::string token) {
  const Step step = [&](Request& request) -> task<Result<void>> {
    CO_TRY(const auto stored, co_await request.client->put(request.object, s3client::Body(Bytes::copy_of(token)), {}));
    // Old tokens do no harm, and some servers name versions that they cannot list.
    if (!stored.version.empty()) co_await request.erase_versions(stored.version);
    co_return Result<void>();
  };
  co_return co_await run(ctx, tier, kOwnerObject, kAnswerTimeout, step);
}

}  // namespace gabion::tiering
