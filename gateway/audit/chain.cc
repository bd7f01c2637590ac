#include "gateway/audit/chain.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::gateway::audit {
namespace {

constexpr std::string_view kSignature = ",\"signature\":\"";
constexpr std::string_view kEnd = "\"}";
constexpr std::size_t kSignatureBytes = 64;
constexpr std::size_t kFindingsMax = 100;

struct Free {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
};

const unsigned char* raw(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

}  // namespace

std::string hash_of(std::string_view line) { return hex_encode(as_bytes(sha256(as_bytes(line)))); }

SecretKey signing_seed(const SecretKey& master, const ClusterId& cluster) {
  return *SecretKey::from_raw(hmac_sha256(as_text(master.view()), "gabion audit checkpoints of " + cluster.to_hex()));
}

SigningKey::SigningKey(const Seed& seed, const ClusterId& cluster) : cluster_(cluster.to_hex()) {
  const std::string_view secret = as_text(seed.key.view());
  key_.reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, raw(secret), secret.size()), Free());
  GABION_CHECK(key_ != nullptr, "any 32 bytes are a key of Ed25519");
  std::string shown(32, '\0');
  std::size_t size = shown.size();
  const int got = EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(shown.data()), &size);
  GABION_CHECK(got == 1 && size == shown.size(), "a key of Ed25519 has a public half of 32 bytes");
  public_key_ = hex_encode(as_bytes(shown));
}

void SigningKey::finish_checkpoint(std::string& text, std::size_t start) const {
  text.append("\"type\":\"").append(kCheckpoint).append("\",\"cluster\":\"").append(cluster_);
  text.append("\",\"publicKey\":\"").append(public_key_).append("\"");
  sign(text, start);
}

void SigningKey::sign(std::string& text, std::size_t start) const {
  const std::string_view line = std::string_view(text).substr(start);
  const std::unique_ptr<EVP_MD_CTX, Free> context(EVP_MD_CTX_new());
  std::string signature(kSignatureBytes, '\0');
  std::size_t size = signature.size();
  GABION_CHECK(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1, "a key must be usable");
  const int done =
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, raw(line), line.size());
  GABION_CHECK(done == 1 && size == signature.size(), "signing must not fail");
  text.append(kSignature).append(base64_encode(as_bytes(signature))).append(kEnd);
}

bool is_signed(std::string_view line, std::string_view public_key) {
  const auto shown = hex_decode(public_key);
  const auto at = line.rfind(kSignature);
  if (!shown || at == std::string_view::npos || !line.ends_with(kEnd)) return false;
  const auto from = at + kSignature.size();
  if (line.size() < from + kEnd.size()) return false;
  const auto signature = base64_decode(line.substr(from, line.size() - from - kEnd.size()));
  if (!signature || signature->size() != kSignatureBytes) return false;
  const std::unique_ptr<EVP_PKEY, Free> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, raw(*shown), shown->size()));
  const std::unique_ptr<EVP_MD_CTX, Free> context(EVP_MD_CTX_new());
  return key && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
         EVP_DigestVerify(context.get(), raw(*signature), signature->size(), raw(line), at) == 1;
}

Verifier::Verifier(std::string public_key, const std::vector<std::string>& known, Extent extent)
    : public_key_(std::move(public_key)), extent_(extent) {
  for (const std::string& line : known) {
    const auto record = parse_record(line);
    if (record && record->type == kCheckpoint && is_signed(line, public_key_)) known_[record->place.sequence] = line;
    else problem("a saved checkpoint is not signed by this key");
  }
}

void Verifier::note(std::string text) { find(Finding::Kind::note, std::move(text)); }
void Verifier::problem(std::string text) { find(Finding::Kind::problem, std::move(text)); }

void Verifier::find(Finding::Kind kind, std::string text) {
  verdict_.problems += kind == Finding::Kind::problem ? 1 : 0;
  if (verdict_.findings.size() < kFindingsMax) verdict_.findings.push_back({kind, std::move(text)});
}

void Verifier::add(std::string_view line) {
  ++verdict_.records;
  const auto record = parse_record(line);
  if (!record) {
    problem(fmt::format("the line after record {} is not a valid record", verdict_.last));
    // It stands where a record was: that one is not missing as well.
    ++verdict_.last;
    previous_.clear();
    return;
  }
  check_place(record->place);
  check_type(line, *record);
  verdict_.last = record->place.sequence;
  previous_ = hash_of(line);
}

void Verifier::check_place(const Place& place) {
  const std::uint64_t expected = verdict_.last + 1;
  if (verdict_.first == 0) {
    verdict_.first = place.sequence;
    node_ = place.node;
    begins_ = place.previous == kNoHash;
    return;
  }
  if (place.node != node_) {
    problem(fmt::format("record {} belongs to node {}, not {}", place.sequence, to_string(place.node), to_string(node_)));
  }
  if (place.sequence < expected) {
    problem(fmt::format("record {} comes after record {}", place.sequence, verdict_.last));
  } else if (place.previous == kNoHash) {
    problem(fmt::format("the log restarts at record {}: the node found no earlier records at startup", place.sequence));
  } else if (previous_.empty() || place.previous == previous_) {
    return;  // also where numbers were left out, as they are when a node starts
  } else if (place.sequence > expected) {
    problem(fmt::format("the records between {} and {} are missing", verdict_.last, place.sequence));
  } else {
    problem(fmt::format("record {} was changed: its hash does not match the one in record {}", verdict_.last, place.sequence));
  }
}

void Verifier::check_type(std::string_view line, const Record& record) {
  const std::uint64_t sequence = record.place.sequence;
  if (const auto known = known_.find(sequence); known != known_.end()) {
    if (known->second != line) problem(fmt::format("record {} differs from the saved checkpoint", sequence));
    known_.erase(known);
  }
  if (record.type == kCheckpoint) {
    if (is_signed(line, public_key_)) verdict_.vouched = std::max(verdict_.vouched, sequence);
    else problem(fmt::format("checkpoint {} is not signed by this key", sequence));
  } else if (record.type == kRemoved) {
    removed_through_ = std::max(removed_through_, find_number(line, "through").value_or(0));
  } else if (record.type == kGap) {
    problem(fmt::format("records before {} may be missing: {}", sequence, find_text(line, "detail").value_or("")));
  } else if (record.type == kLost) {
    problem(fmt::format("{} records before record {} could not be written", find_number(line, "records").value_or(0), sequence));
  } else if (const auto torn = find_number(line, "tornBytes"); record.type == kStart && torn) {
    note(fmt::format("the node restarted at record {} after a torn write: {} bytes before it are ignored",
                     sequence, *torn));
  }
}

Verdict Verifier::finish() {
  // A record that is no record counts as the first as well.
  if (extent_ == Extent::whole && verdict_.first != 0 && !begins_ && removed_through_ + 1 < verdict_.first) {
    problem(fmt::format("the records before {} are missing, and retention did not remove them", verdict_.first));
  }
  for (const auto& [sequence, line] : known_) {
    if (sequence > verdict_.last) {
      problem(fmt::format("the log is truncated: saved checkpoint {} is after its last record, {}", sequence,
                          verdict_.last));
    } else if (sequence >= verdict_.first) {
      problem(fmt::format("saved checkpoint {} is not in the log", sequence));
    }
  }
  known_.clear();
  return verdict_;
}

}  // namespace gabion::gateway::audit
