#include "gateway/objects/rules/customer_key.h"

#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"

namespace gabion::gateway::objects {

CustomerCipher::CustomerCipher(const SecretKey& key, std::string nonce, std::vector<Span> spans, std::uint64_t offset)
    : key_(key), nonce_(std::move(nonce)), spans_(std::move(spans)) {
  for (; span_ + 1 < spans_.size() && offset >= spans_[span_].size; ++span_) offset -= spans_[span_].size;
  enter_span(offset);
}

void CustomerCipher::enter_span(std::uint64_t offset) {
  GABION_CHECK(span_ < spans_.size(), "an object has no more bytes than its parts");
  std::string purpose = "gabion customer key " + nonce_;
  append_be32(purpose, spans_[span_].part);
  purpose += spans_[span_].salt;
  stream_.emplace(*SecretKey::from_raw(hmac_sha256(as_text(key_.view()), purpose)), offset);
  left_ = spans_[span_].size - offset;
}

void CustomerCipher::apply(ByteView in, std::byte* out) {
  while (!in.empty()) {
    for (; left_ == 0; enter_span(0)) ++span_;
    const auto length = static_cast<std::size_t>(std::min<std::uint64_t>(left_, in.size()));
    stream_->apply(in.first(length), out);
    in = in.subspan(length);
    out += length;
    left_ -= length;
  }
}

}  // namespace gabion::gateway::objects
