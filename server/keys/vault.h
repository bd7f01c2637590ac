// VaultTransit wraps and unwraps small secrets by a key that never leaves HashiCorp Vault, or whatever else speaks the API of
// its transit engine. The node is known by a token, or logs in by AppRole; both are read from files each time, so that they
// can be replaced while the node runs. Thread-safe; resumes on the caller's executor. The clock outlives it.
// Sources: https://developer.hashicorp.com/vault/api-docs/secret/transit, .../api-docs/auth/approle, .../api-docs/auth/token,
// .../docs/concepts/user-lockout
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/curl/client.h"
#include "server/keys/login_pause.h"

namespace gabion::serve {

struct VaultOptions {
  VaultOptions() = default;
  std::string address;         // https://vault.example.com:8200; plain http for this machine alone
  std::string key;             // of the transit engine
  std::string mount = "transit";
  std::string vault_namespace;  // of Vault Enterprise; empty: none
  std::string token_file;      // or the next three
  std::string role_id_file, secret_id_file;
  std::string approle_mount = "approle";
  curl::Options tls;
  std::vector<std::string> drives;  // of the node: see LoginPause
};

class VaultTransit {
 public:
  // invalid: the address is none, or would have the token sent in the clear.
  static Result<std::unique_ptr<VaultTransit>> make(VaultOptions options, Clock& clock);

  // Text, as Vault writes it: "vault:v1:...".
  task<Result<std::string>> wrap(std::string secret);
  // unavailable: Vault is away, sealed itself, or does not let this node in now; later it may.
  task<Result<std::string>> unwrap(std::string wrapped);

  // Changes whenever the files of the credentials do.
  std::string credentials_digest() const;
  // The next request logs in again, as a node does at startup.
  void forget_login();
  // Extends the token of `token_file` as far as Vault allows, and tells how long it has left. nullopt: it never expires, or
  // there is no such file.
  task<Result<std::optional<Duration>>> renew_token();
  // Requests under way and later ones fail.
  void cancel() { cancelled_ = true; }

  std::string key_url() const;
  // That has wrapped it; where the text does not tell, one that no key ever gets beyond.
  static std::uint32_t version_of(std::string_view wrapped);
  // Those before it were trimmed, which cannot be taken back, as min_decryption_version can.
  task<Result<std::uint32_t>> oldest_version();
  // Another version wraps from then on.
  task<Result<void>> rotate();
  // What older versions have wrapped is lost for good, whoever it belongs to.
  task<Result<void>> trim(std::uint32_t oldest);

 private:
  struct Reply {
    Reply() = default;
    bool ok() const { return status == 200 || status == 204; }
    Error error() const;
    // A member of a section of a good reply, both as Vault names them: a text, or the digits of a number.
    Result<std::string> member(std::string_view section, std::string_view name) const;
    std::string path;
    unsigned status = 0;
    boost::json::object body;
  };
  // The outcome of the last AppRole login.
  struct Login {
    std::string credentials;  // their digest
    std::string token;        // empty: none
  };

  VaultTransit(VaultOptions options, std::string api, Clock& clock);
  // GET without a body.
  task<Result<Reply>> send(std::string path, std::string body, std::string token);
  // The same with this node's token.
  task<Result<Reply>> ask(std::string path, std::string body);
  task<Result<std::string>> log_in();
  task<Result<void>> change_key(std::string action, std::string body);

  const VaultOptions options_;
  const std::string api_;  // ".../v1/"
  std::atomic<bool> cancelled_{false};
  std::mutex mutex_;
  Login login_;  // guarded by mutex_, as the next
  LoginPause pause_;
  curl::Client client_;
};

}  // namespace gabion::serve
