// Second factors, identity providers and temporary credentials: each verb is an action of IAM or STS, and each of its options a
// parameter of that.
#include <memory>

#include "common/encoding.h"
#include "tools/admin/command_line.h"
#include "tools/admin/query_answer.h"

namespace gabion::admin {
namespace {

struct Query {
  const char* service;
  const char* action;
  QueryParameters parameters;

  Answer ask(Session& session) const { return session.client.query(service, action, parameters); }
};

int tell_result(Session& session, Query query) { return session.show(query.ask(session), lines_of); }

int delete_by_query(Session& session, Query query) {
  if (!session.options.yes && !session.terminal.confirm("Delete it? This cannot be undone.")) {
    return session.not_confirmed("nothing was deleted");
  }
  return tell_result(session, std::move(query));
}

// The members of `list` on all pages. `fields`: of each, for the columns of the table.
int tell_pages(Session& session, Query query, std::string_view list, Table table, const std::vector<std::string>& fields) {
  Answer all;
  all.body = query_document(query.action);
  auto& items = all.body["items"].emplace_array();
  do {
    const Answer page = query.ask(session);
    if (page.exit != Exit::ok) return session.fail(page);
    for (const auto& item : list_of(page.body, list)) {
      if (!item.is_object()) continue;
      items.push_back(item);
      std::vector<std::string> row;
      for (const std::string& name : fields) row.push_back(or_dash(text_of(item.get_object(), name)));
      table.add(std::move(row));
    }
    query.parameters["Marker"] = text_of(page.body, "marker");
  } while (!query.parameters["Marker"].empty());
  return session.show_table(all, [&](const boost::json::object&) { return table; });
}

int tell_devices(Session& session, Query query) {
  const Table table({"SERIAL", "USER", "ENABLED"});
  return tell_pages(session, std::move(query), "virtualMFADevices", table, {"serialNumber", "userName", "enableDate"});
}

int tell_providers(Session& session, Query query) {
  return tell_pages(session, std::move(query), "openIDConnectProviderList", Table(std::vector<std::string>{"ARN"}), {"arn"});
}

// IAM leaves out https://, as on AWS.
int tell_provider(Session& session, Query query) {
  Answer answer = query.ask(session);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const std::string url = text_of(answer.body, "url");
  if (!url.starts_with("http://") && !url.starts_with("https://")) answer.body["url"] = "https://" + url;
  return session.show(answer, lines_of);
}

// The seed as authenticators want it typed in.
int tell_new_device(Session& session, Query query) {
  Answer answer = query.ask(session);
  if (answer.exit != Exit::ok) return session.fail(answer);
  answer.body["seed"] = base64_decode(text_of(answer.body, "base32StringSeed")).value_or("");
  answer.body.erase("base32StringSeed");
  session.note("the seed is shown only once\n");
  return session.show(answer, lines_of);
}

struct QueryOption {
  const char* name;  // without dashes: it must be given
  const char* parameter;
  const char* help;
};

class QueryNoun {
 public:
  QueryNoun(CLI::App& app, const AddVerb& verb, const char* service, const char* name, const char* help)
      : noun_(app.add_subcommand(name, help)), verb_(verb), service_(service) {
    noun_->require_subcommand(1);
    noun_->fallthrough();
    if (std::string_view(service) != "iam") return;
    noun_->add_option("--tenant", (*given_)["Tenant"], "tenant name (operators only); default: the caller's tenant");
  }

  CLI::App* add(const char* name, const char* help, const char* action, std::initializer_list<QueryOption> options,
                int (*run)(Session&, Query) = tell_result) {
    CLI::App* command = verb_(noun_, name, help, [run, action, service = service_, given = given_](Session& session) {
      return run(session, {service, action, *given});
    });
    for (const QueryOption& option : options) {
      CLI::Option* added = command->add_option(option.name, (*given_)[option.parameter], option.help);
      added->required(option.name[0] != '-');
      if (std::string_view(option.parameter).ends_with("Seconds")) added->transform(typed_seconds());
    }
    return command;
  }

 private:
  CLI::App* const noun_;
  const AddVerb& verb_;
  const char* const service_;
  const std::shared_ptr<QueryParameters> given_ = std::make_shared<QueryParameters>();
};

void add_device_verbs(QueryNoun noun, Options& options) {
  const QueryOption serial{"SERIAL", "SerialNumber", "identifier shown by `ls`"}, user{"USER", "UserName", "user name"};
  const QueryOption first{"CODE", "AuthenticationCode1", "current code of the device"},
      next{"NEXT", "AuthenticationCode2", "next code of the device"};
  noun.add("ls", "List MFA devices", "ListVirtualMFADevices", {}, tell_devices);
  noun.add("create", "Create an MFA device; prints its seed once",
           "CreateVirtualMFADevice", {{"NAME", "VirtualMFADeviceName", ""}},
           tell_new_device);
  noun.add("enable", "Assign an MFA device to a user", "EnableMFADevice", {serial, user, first, next});
  noun.add("disable", "Deactivate a user's MFA device, e.g. when it is lost", "DeactivateMFADevice", {serial, user});
  noun.add("delete", "Delete an unassigned MFA device", "DeleteVirtualMFADevice", {serial}, delete_by_query)
      ->add_flag("-y,--yes", options.yes, "do not ask for confirmation");
}

void add_provider_verbs(QueryNoun noun, Options& options) {
  const QueryOption arn{"ARN", "OpenIDConnectProviderArn", "identifier shown by `ls`"}, client{"CLIENT", "ClientID", "client ID"};
  noun.add("ls", "List OIDC providers", "ListOpenIDConnectProviders", {}, tell_providers);
  noun.add("create", "Register an OIDC provider so that roles can trust it", "CreateOpenIDConnectProvider",
           {{"URL", "Url", "issuer URL"}, {"CLIENT", "ClientIDList.member.1", "client ID (token audience)"}});
  noun.add("show", "Show an OIDC provider", "GetOpenIDConnectProvider", {arn}, tell_provider);
  noun.add("add-client", "Add a client ID to an OIDC provider", "AddClientIDToOpenIDConnectProvider", {arn, client});
  noun.add("remove-client", "Remove a client ID from an OIDC provider", "RemoveClientIDFromOpenIDConnectProvider", {arn, client});
  noun.add("delete", "Delete an OIDC provider", "DeleteOpenIDConnectProvider", {arn}, delete_by_query)
      ->add_flag("-y,--yes", options.yes, "do not ask for confirmation");
}

void add_session_verbs(QueryNoun noun) {
  const QueryOption role{"ROLE", "RoleArn", "role ARN"}, name{"NAME", "RoleSessionName", "session name for the audit log"};
  const QueryOption seconds{"--seconds", "DurationSeconds", "session duration"};
  const QueryOption serial{"--mfa", "SerialNumber", "serial number of an MFA device"},
      code{"--code", "TokenCode", "current MFA code"};
  const QueryOption policy{"--policy", "Policy", "policy document that restricts the session"};
  const QueryOption external{"--external-id", "ExternalId", "external ID, if the role requires one"};
  noun.add("whoami", "Show the identity of the current credentials", "GetCallerIdentity", {});
  noun.add("token", "Get temporary credentials for the caller", "GetSessionToken", {seconds, serial, code});
  noun.add("assume-role", "Get temporary credentials for a role",
           "AssumeRole", {role, name, seconds, serial, code, policy, external});
}

}  // namespace

void add_query_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  add_device_verbs({app, verb, "iam", "mfa", "Manage the MFA devices (TOTP) of a tenant's users"}, options);
  add_provider_verbs({app, verb, "iam", "oidc", "Manage a tenant's OpenID Connect providers"}, options);
  add_session_verbs({app, verb, "sts", "session", "Get temporary credentials (STS); available to all users"});
}

}  // namespace gabion::admin
