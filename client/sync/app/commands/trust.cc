// trust: shows the certificate that a server's chain ends with, and trusts it for that server once its fingerprint is confirmed.
#include <fmt/format.h>

#include <boost/json/object.hpp>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/terminal.h"
#include "client/sync/remote/certificate.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

// Without colons and spaces, in lower case.
std::string fingerprint_digits(std::string_view fingerprint) {
  std::string digits = to_lower(fingerprint);
  std::erase_if(digits, [](char c) { return c == ':' || c == ' '; });
  return digits;
}

remote::Server anonymous_server(const Settings& settings, const std::string& origin) {
  AccessKey key;
  key.origin = origin;
  return settings.server(key);
}

Result<> trust_certificate(const Profile& profile, Settings settings, const std::string& origin,
                           const remote::Certificate& certificate) {
  // A server that has changed to a public CA needs no file any more. On Windows, a file would shut that CA out.
  settings.trusted.erase(origin);
  TRY(bool is_trusted, remote::is_trusted(anonymous_server(settings, origin), real_clock()));
  if (!is_trusted) {
    TRY(settings.trusted[origin], profile.save_certificate(fingerprint_digits(certificate.fingerprint), certificate.pem));
    TRY(is_trusted, remote::is_trusted(anonymous_server(settings, origin), real_clock()));
  }
  if (!is_trusted) {
    return Error(Errc::unavailable, fmt::format("The certificate of {} cannot be trusted: it has expired, is for another host "
                                                "name, or comes without its CA's certificate. Ask the server's operator.",
                                                origin));
  }
  return change_settings(profile, [&](Settings& next) -> Result<> {
    next.trusted.erase(origin);
    if (settings.trusted.contains(origin)) next.trusted[origin] = settings.trusted[origin];
    return {};
  });
}

}  // namespace

Result<Exit> trust_server(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const remote::Address address, find_server(settings, arguments.url));
  const remote::Server server = anonymous_server(settings, address.origin);
  TRY(const bool is_trusted, remote::is_trusted(server, real_clock()));
  boost::json::object out{{"server", server.origin}, {"trusted", true}};
  std::vector<std::string> lines{fmt::format("{} has no certificate that needs your trust.", server.origin)};
  if (!is_trusted) {
    TRY(const remote::Certificate certificate, remote::fetch_top_certificate(server, real_clock()));
    out["subject"] = certificate.subject;
    out["fingerprint"] = certificate.fingerprint;
    out["trusted"] = arguments.value.has_value();
    if (!arguments.value) {
      lines = {fmt::format("The certificate of {} is not trusted. Its chain ends with:", server.origin),
               "  " + certificate.subject, "  SHA-256 " + certificate.fingerprint,
               "If the server's operator confirms this fingerprint, run:",
               fmt::format("  gabion-sync trust {} --fingerprint {}", server.origin, certificate.fingerprint)};
    } else if (fingerprint_digits(*arguments.value) != fingerprint_digits(certificate.fingerprint)) {
      return Error(Errc::denied, fmt::format("Nothing is trusted, as the certificate of {} has another fingerprint: {}",
                                             server.origin, certificate.fingerprint));
    } else {
      TRY_OK(trust_certificate(profile, settings, server.origin, certificate));
      lines = {fmt::format("The certificate is now trusted for {}.", server.origin)};
    }
  }
  if (arguments.json) {
    print_json(out);
    return Exit::done;
  }
  for (const std::string& line : lines) print_line(line);
  return Exit::done;
}

}  // namespace gabion::sync::app
