// VaultTransit wraps and unwraps small secrets by a key that never leaves HashiCorp Vault, or whatever else speaks the API of
// its transit engine. Whoever asks is known by a token, or logs in by AppRole; both are read from files each time, so that they
// can be replaced while the node runs. Thread-safe; resumes on the caller's executor. The clock outlives it.
// Sources: https://developer.hashicorp.com/vault/api-docs/secret/transit, .../api-docs/auth/approle
#pragma once

#include <memory>
#include <string>

#include "common/clock.h"
#include "gateway/http/client.h"

namespace gabion::serve {

struct VaultOptions {
  VaultOptions() = default;
  std::string address;         // https://vault.example.com:8200; plain http for this machine alone
  std::string key;             // of the transit engine
  std::string mount = "transit";
  std::string vault_namespace;  // of Vault Enterprise; empty: none
  std::string token_file;      // or the next two
  std::string role_id_file, secret_id_file;
  std::string ca_file;         // authorities to believe besides the system's; empty: none
};

class VaultTransit {
 public:
  // invalid: the address is none, or would have the token sent in the clear.
  static Result<std::unique_ptr<VaultTransit>> make(VaultOptions options, Clock& clock);

  // Text, as Vault writes it: "vault:v1:...".
  task<Result<std::string>> wrap(std::string secret);
  // unavailable: Vault is away, sealed itself, or does not let this node in now; later it may.
  task<Result<std::string>> unwrap(std::string wrapped);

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
  VaultTransit(VaultOptions options, gateway::http::Address address, Clock& clock);
  task<Result<std::string>> token();
  task<Result<void>> change_key(std::string action, std::string body);
  // A member of the answer's `section`, both as Vault names them: a text, or the digits of a number. GET without a body.
  // Without a `member` success is all that counts.
  task<Result<std::string>> ask(std::string path, std::string body, std::string token, std::string section, std::string member);

  const VaultOptions options_;
  const gateway::http::Address address_;
  gateway::http::Client client_;
};

}  // namespace gabion::serve
