// Writes the mail for a letter, in its reader's language and with the rights that the reader has now. Thread-safe; the references
// outlive the tasks.
#pragma once

#include <optional>

#include "gateway/iam/directory.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/layer.h"
#include "server/notices/mail.h"

namespace gabion::serve {

struct LetterSources {
  const gateway::iam::Directory& directory;
  const gateway::objects::Layer& layer;
  const gateway::limits::Limiter& limiter;
};

bool is_wanted(Letter::Kind kind, const gateway::iam::Contact& contact);
// False once the tenant (nullptr) or the user is gone, or the address has changed.
bool has_reader(const gateway::iam::TenantView* tenant, const Letter& letter);

// The quota on bytes that a letter is about. `name` is a user's id or a bucket's name.
std::optional<gateway::limits::ByteQuota> find_quota(const gateway::limits::Limiter& limiter, Letter::Kind kind,
                                                     const std::string& tenant, const std::string& name);
// Whether that quota has refused a write at this node since the last call.
bool take_refusal(const gateway::limits::Limiter& limiter, Letter::Kind kind, const std::string& tenant, const std::string& name);
bool is_filled_to(const gateway::limits::ByteQuota& quota, unsigned percent);
inline constexpr unsigned kQuotaNearlyFull = 90, kQuotaRelieved = 80;  // percent

// nullopt: nothing is left to tell this reader. The letter's token is not sealed.
task<Result<std::optional<Mail>>> write_letter(const LetterSources& sources, Context ctx, Letter letter);

}  // namespace gabion::serve
