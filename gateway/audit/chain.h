// What makes a log's records a chain that nobody changes unnoticed. Each record has the hash of the one before it, and a higher
// number: by one, but when the node has started in between. Every so often one is a checkpoint, signed (Ed25519) by a key that is
// derived from the master key: it vouches for all before it. Whoever has the public key can check a log without asking the node
// that wrote it.
//
// What no checkpoint vouches for yet can be forged by whoever can write the files, and so can the end of the log be cut off. Both
// show when a checkpoint is known elsewhere that was written later.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/aead.h"
#include "common/ids.h"
#include "gateway/audit/record.h"

struct evp_pkey_st;

namespace gabion::gateway::audit {

inline constexpr std::string_view kCheckpoint = "checkpoint";
inline constexpr std::string_view kStart = "start";      // the node started; all before it was found intact up to here
inline constexpr std::string_view kStop = "stop";        // and ended in order
inline constexpr std::string_view kLost = "lost";        // so many records could not be kept
inline constexpr std::string_view kGap = "gap";          // earlier records may be missing; "detail" says why
inline constexpr std::string_view kRemoved = "removed";  // the records up to this one were removed, as they were old

// The hash of a line as the next one has it. Without its newline.
std::string hash_of(std::string_view line);

// What the key for checkpoints of a cluster with this master key is made from.
SecretKey signing_seed(const SecretKey& master, const ClusterId& cluster);

// The cluster's key for checkpoints, and for receipts of what was destroyed. Immutable; thread-safe.
class SigningKey {
 public:
  struct Seed {
    SecretKey key;
  };
  SigningKey(const Seed& seed, const ClusterId& cluster);
  SigningKey(const SecretKey& master, const ClusterId& cluster) : SigningKey(Seed{signing_seed(master, cluster)}, cluster) {}
  const std::string& cluster() const { return cluster_; }
  const std::string& public_key() const { return public_key_; }  // 64 hexadecimal digits
  // Appends the rest of a checkpoint's line, which begins at `start` and has its place alone so far.
  void finish_checkpoint(std::string& text, std::size_t start) const;
  // Appends the signature and the last brace to a line of JSON that begins at `start` and lacks its brace: see is_signed().
  void sign(std::string& text, std::size_t start) const;

 private:
  const std::string cluster_;
  std::shared_ptr<evp_pkey_st> key_;
  std::string public_key_;
};

// Whether the line is one that this key has signed.
bool is_signed(std::string_view line, std::string_view public_key);

struct Finding {
  enum class Kind { note, problem };  // a note is what a log may well have, and its reader should know
  Kind kind = Kind::problem;
  std::string text;
};

// What is true of the log of one node.
struct Verdict {
  bool intact() const { return problems == 0; }
  std::uint64_t records = 0;
  std::uint64_t first = 0, last = 0;  // their numbers
  std::uint64_t vouched = 0;          // the newest checkpoint with a good signature; 0: there is none
  std::uint64_t problems = 0;
  std::vector<Finding> findings;  // the first hundred
};

// Reads the log of one node from one end to the other and says everything that is wrong with it. `known` are checkpoints of that
// node which were kept elsewhere: each that is not older than the log must be in it.
// `extent` says whether it is given the whole log or may be given one that begins somewhere, as a part that was exported does.
class Verifier {
 public:
  enum class Extent { whole, part };
  Verifier(std::string public_key, const std::vector<std::string>& known, Extent extent);
  void add(std::string_view line);
  Verdict finish();

 private:
  void note(std::string text);
  void problem(std::string text);
  void find(Finding::Kind kind, std::string text);
  void check_place(const Place& place);
  void check_type(std::string_view line, const Record& record);

  const std::string public_key_;
  const Extent extent_;
  std::map<std::uint64_t, std::string> known_;  // by number
  Verdict verdict_;
  NodeId node_{};
  std::string previous_;          // the hash of the last line; empty: it is not known whose
  std::uint64_t removed_through_ = 0;
  bool begins_ = false;           // the first line is the first that the log ever had
};

}  // namespace gabion::gateway::audit
