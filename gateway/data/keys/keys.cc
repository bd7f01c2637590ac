#include "gateway/data/keys/keys.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/aead.h"
#include "common/crypto/digest.h"
#include "common/log.h"
#include "metadata/wrapped_keys.h"

namespace gabion::gateway::data {
namespace {

constexpr std::string_view kDataKeyPurpose = "gabion data key";
constexpr std::string_view kFingerprintPurpose = "gabion fingerprints of blocks";
constexpr std::size_t kKeysPage = 1000;
constexpr Duration kRefreshInterval = std::chrono::milliseconds(250);
constexpr Duration kReadingMax = std::chrono::seconds(2);

Error malformed() { return {Errc::corrupt, "a wrapped data key is malformed or of a newer version"}; }

}  // namespace

struct KeyStore::DataKeyRef {
  KeyId key;
  std::uint32_t version = 1;
  std::size_t sealed = 0;  // where the sealed key begins
};

KeyStore::KeyStore(MasterKeys master, metadata::Metadata& metadata, Clock& clock, Rng& rng, std::uint32_t mean_uses)
    : Periodic(clock, {"keys", "cannot refresh the encryption keys", kRefreshInterval}),
      master_(std::move(master)),
      metadata_(metadata),
      clock_(clock),
      rng_(rng),
      mean_uses_(mean_uses),
      known_(std::make_shared<const KnownKeys>()),
      heard_((clock.now() - 2 * kLease).time_since_epoch().count()) {}

// --- Following ---

task<Result<void>> KeyStore::step(Context) { return catch_up(lagging({.deadline = clock_.now() + kReadingMax})); }

bool KeyStore::is_stale() const {
  return clock_.now() - TimePoint(Duration(heard_.load(std::memory_order_acquire))) >= kLease;
}

task<Result<void>> KeyStore::catch_up(Context ctx) {
  const TimePoint::rep asked = (clock_.now() - (ctx.may_lag ? kLagMax : Duration::zero())).time_since_epoch().count();
  for (bool more = true; more;) {
    metadata::RecordPosition since;
    {
      const std::lock_guard lock(mutex_);
      since = position_;
    }
    CO_TRY(const metadata::RecordPage page, co_await metadata_.records(ctx, since, kKeysPage));
    more = take(since, page);
  }
  auto heard = heard_.load(std::memory_order_relaxed);
  while (heard < asked && !heard_.compare_exchange_weak(heard, asked, std::memory_order_release)) continue;
  co_return Result<void>();
}

// Several may read at once. A page that another one has taken already is read again from where that one came to.
bool KeyStore::take(const metadata::RecordPosition& since, const metadata::RecordPage& page) {
  const std::lock_guard lock(mutex_);
  if (since.after != position_.after || since.began != position_.began) return true;
  if (page.anew && position_.after != 0) {
    coming_ = KnownKeys();
    changed_ = true;
  }
  for (const metadata::Record& record : page.records) {
    if (!record.key().starts_with("kms/")) continue;
    coming_.take(record, master_);
    changed_ = true;
  }
  position_ = page.next;
  if (page.more || !std::exchange(changed_, false)) return page.more;
  coming_.index();
  known_.store(std::make_shared<const KnownKeys>(coming_));
  return false;
}

// --- Data keys ---

Result<KeyStore::DataKeyRef> KeyStore::parse(std::string_view wrapped) {
  const auto by = metadata::wrapping_of(wrapped);
  if (!by) return malformed();
  const DataKeyRef out{*KeyId::from_raw(by->key), by->version, by->sealed};
  if (out.key.is_zero()) return malformed();
  return out;
}

std::string KeyStore::wrap_data_key(const KnownKey& by, const SecretKey& key) const {
  const std::uint32_t version = by.newest();
  std::string out(1, by.record.bucket() == 0 ? metadata::kWrappedById : metadata::kWrappedForOneBucket);
  out += by.id.raw();
  out.resize(out.size() + sizeof version);
  store_le(out.data() + out.size() - sizeof version, version);
  return out + wrap_key(by.versions.at(version), key, kDataKeyPurpose, rng_);
}

// One that is not known here may have been made just now.
task<Result<KnownKeyPtr>> KeyStore::find(Context ctx, DataKeyRef wanted, Use use) {
  if (use == Use::clients && is_stale()) CO_CHECK(co_await catch_up(ctx));
  auto known = known_.load();
  KnownKeyPtr key = known->find(wanted.key);
  if (!key || find_version(key->record, wanted.version) == nullptr) {
    CO_CHECK(co_await catch_up(ctx));
    known = known_.load();
    key = known->find(wanted.key);
  }
  if (!key || find_version(key->record, wanted.version) == nullptr) {
    co_return Error(Errc::unavailable, "a data key is wrapped by a key that the key store does not know");
  }
  if (use == Use::clients) CO_CHECK(known->check_enabled(*key));
  if (key->versions.contains(wanted.version)) co_return key;
  if (find_version(key->record, wanted.version)->material().empty()) {
    // Where the key lives on, the manifest was wrapped anew since it was read.
    const Errc code = key->record.state() == KEY_DESTROYED ? Errc::denied : Errc::unavailable;
    co_return Error(code, fmt::format("Version {} of the key {} was destroyed.", wanted.version, title_of(key->record)));
  }
  co_return Error(Errc::denied,
                  fmt::format("the key {} was not wrapped by this master key: is it the right one?", title_of(key->record)));
}

task<KeyStore::DataKey> KeyStore::draw_data_key(Context ctx, KnownKeyPtr by) {
  DataKey out{SecretKey::random(rng_), {}};
  out.wrapped = wrap_data_key(*by, out.key);
  // The nonce is random and public, so it serves as the draw.
  const char* const nonce = out.wrapped.data() + out.wrapped.size() - (kNonceBytes + kKeyBytes + kTagBytes);
  if (load_le<std::uint32_t>(nonce) % mean_uses_ != mean_uses_ / 2) co_return out;
  const auto rotated = co_await rotate(ctx, by->id, Rotation::alone);
  if (rotated && (*rotated)->versions.contains((*rotated)->newest())) out.wrapped = wrap_data_key(**rotated, out.key);
  if (rotated) LOG(info, "keys", "rotated a key to limit its uses", field("key", title_of(by->record)));
  else LOG(warn, "keys", "cannot rotate a key to limit its uses", field("key", title_of(by->record)),
           field("error", rotated.error().message));
  co_return out;
}

task<Result<KeyStore::DataKey>> KeyStore::new_data_key(Context ctx, std::string name) {
  CO_TRY(const KnownKeyPtr by, co_await find_to_write(ctx, std::move(name)));
  co_return co_await draw_data_key(ctx, by);
}

task<Result<KeyStore::DataKey>> KeyStore::new_data_key_beside(Context ctx, std::string wrapped) {
  CO_TRY(const DataKeyRef wanted, parse(wrapped));
  CO_TRY(const KnownKeyPtr by, co_await find(ctx, wanted, Use::clients));
  if (!by->versions.contains(by->newest())) {
    co_return Error(Errc::unavailable, "the newest version of a key cannot be opened here");
  }
  co_return co_await draw_data_key(ctx, by);
}

task<Result<SecretKey>> KeyStore::fingerprint_secret(Context ctx, std::string name) {
  CO_TRY(const KnownKeyPtr by, co_await find_to_write(ctx, std::move(name)));
  co_return SecretKey::from_raw(hmac_sha256(as_text(by->versions.at(by->newest()).view()), kFingerprintPurpose));
}

// A long write may outlive the version that its data key was wrapped by.
task<Result<std::string>> KeyStore::wrap_anew(Context ctx, DataKey key) {
  CO_CHECK(co_await check(ctx, key.wrapped));
  CO_TRY(const DataKeyRef wanted, parse(key.wrapped));
  const KnownKeyPtr by = known_.load()->find(wanted.key);
  if (by && wanted.version == by->newest()) co_return std::move(key.wrapped);
  if (by && by->versions.contains(by->newest())) co_return wrap_data_key(*by, key.key);
  co_return Error(Errc::unavailable, "the newest version of a key cannot be opened here");
}

task<Result<std::optional<std::string>>> KeyStore::wrap_for_others(Context ctx, std::string wrapped) {
  CO_TRY(const DataKeyRef wanted, parse(wrapped));
  CO_TRY(const KnownKeyPtr by, co_await find(ctx, wanted, Use::clients));
  const KnownKeyPtr above = known_.load()->above(*by);
  if (!above) co_return std::optional<std::string>();
  if (!above->versions.contains(above->newest())) {
    co_return Error(Errc::unavailable, "the newest version of a key cannot be opened here");
  }
  const std::string_view sealed = std::string_view(wrapped).substr(wanted.sealed);
  CO_TRY(const SecretKey key, unwrap_key(by->versions.at(wanted.version), sealed, kDataKeyPurpose));
  co_return std::optional(wrap_data_key(*above, key));
}

task<Result<SecretKey>> KeyStore::open_data_key(Context ctx, std::string wrapped, Use use) {
  CO_TRY(const DataKeyRef wanted, parse(wrapped));
  CO_TRY(const KnownKeyPtr by, co_await find(ctx, wanted, use));
  co_return unwrap_key(by->versions.at(wanted.version), std::string_view(wrapped).substr(wanted.sealed), kDataKeyPurpose);
}

// Not by the version: it may be destroyed once everything is wrapped by a newer one.
task<Result<void>> KeyStore::check(Context ctx, std::string wrapped) {
  CO_TRY(const DataKeyRef wanted, parse(wrapped));
  if (is_stale()) CO_CHECK(co_await catch_up(ctx));
  const auto known = known_.load();
  const KnownKeyPtr key = known->find(wanted.key);
  if (!key) co_return Error(Errc::unavailable, "a data key is wrapped by a key that the key store does not know");
  co_return known->check_enabled(*key);
}

bool KeyStore::is_destroyed(std::string_view wrapped) const {
  const auto wanted = parse(wrapped);
  if (!wanted) return false;
  const auto known = known_.load();
  const KnownKeyPtr key = known->find(wanted->key);
  if (!key) return false;
  const KnownKeyPtr above = known->above(*key);
  return key->record.state() == KEY_DESTROYED || (above && above->record.state() == KEY_DESTROYED);
}

Result<std::string> KeyStore::rewrap(std::string_view wrapped) const {
  TRY(const DataKeyRef wanted, parse(wrapped));
  const KnownKeyPtr by = known_.load()->find(wanted.key);
  if (!by) return Error(Errc::unavailable, "a data key is wrapped by a key that the key store does not know");
  if (wanted.version == by->newest() || is_destroyed(wrapped)) return std::string();
  const auto version = by->versions.find(wanted.version);
  if (version == by->versions.end() || !by->versions.contains(by->newest())) {
    return Error(Errc::denied, fmt::format("the key '{}' was not wrapped by this master key", name_of(by->record)));
  }
  TRY(const SecretKey key, unwrap_key(version->second, wrapped.substr(wanted.sealed), kDataKeyPurpose));
  return wrap_data_key(*by, key);
}

std::optional<KeyStore::WrappedBy> KeyStore::wrapped_by(std::string_view wrapped) const {
  const auto wanted = parse(wrapped);
  const KnownKeyPtr key = wanted ? known_.load()->find(wanted->key) : nullptr;
  if (!key) return std::nullopt;
  return WrappedBy{key->id, wanted->version};
}

}  // namespace gabion::gateway::data
