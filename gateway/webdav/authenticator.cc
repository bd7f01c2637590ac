#include "gateway/webdav/authenticator.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "common/crypto/digest.h"
#include "gateway/aws/authenticate.h"
#include "gateway/http/forwarded.h"
#include "gateway/webdav/origins.h"

namespace gabion::gateway::webdav {
namespace {

// Ends a user name that browsers never remember, because it is refused in their windows. So no page can borrow it.
constexpr std::string_view kExtensionSuffix = "+extension";

}  // namespace

bool protects_secrets(const http::RequestHead& head) { return head.encrypted || http::is_local(head); }

task<Outcome<>> Authenticator::identify(Request& request) {
  const http::RequestHead& head = request.head;
  if (!protects_secrets(head)) co_return Failure(kNeedsTls);
  const Sender sender = sender_of(head);
  if (sender == Sender::page) co_return Failure(kFromWebPage);
  auto sent = request.credentials();
  const bool has_suffix = sent && sent->user.ends_with(kExtensionSuffix);
  if (sender == Sender::same_origin && !has_suffix) co_return Failure(kFromSameOrigin);
  if (!sent || (sender == Sender::window && has_suffix)) co_return Failure(kNoCredentials);
  if (has_suffix) sent->user.resize(sent->user.size() - kExtensionSuffix.size());
  CO_CHECK(co_await layer_.catch_up(request.context));
  auto credential = layer_.credentials().find_even_if_suspended(sent->user, {});
  // An unknown name stays out of the audit log, as it may be a secret that was typed into the wrong field.
  if (credential) request.claimed_key = sent->user;
  if (throttle_.is_blocked(head.peer, sent->user)) {
    request.exchange.set_header("Retry-After", std::to_string(std::chrono::seconds(iam::SignInThrottle::kPause).count()));
    co_return Failure(kThrottled);
  }
  if (!credential || !equal_in_constant_time(credential->secret_key, sent->password)) {
    throttle_.note_failure(head.peer, sent->user, sent->password);
    co_return Failure(kWrongCredentials);
  }
  throttle_.note_success(head.peer, sent->user);
  if (credential->identity->suspended) co_return Failure(s3::kAccountSuspended);
  if (credential->last_use) credential->last_use->note(layer_.clock().wall(), iam::Service::s3);
  request.set_caller(std::move(credential->identity), std::move(credential->access_key));
  request.set_tenant(request.identity->tenant);
  request.received = layer_.clock().now();
  co_return Outcome<>();
}

}  // namespace gabion::gateway::webdav
