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
    return session.fail(Exit::no_change, "nothing was deleted; give --yes where nobody can be asked");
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

// The seed as authenticators want it typed in.
int tell_new_device(Session& session, Query query) {
  Answer answer = query.ask(session);
  if (answer.exit != Exit::ok) return session.fail(answer);
  answer.body["seed"] = base64_decode(text_of(answer.body, "base32StringSeed")).value_or("");
  answer.body.erase("base32StringSeed");
  session.note("the seed is shown this once\n");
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
    noun_->add_option("--tenant", (*given_)["Tenant"], "whose, for operators; without it that of the credentials");
  }

  CLI::App* add(const char* name, const char* help, const char* action, std::initializer_list<QueryOption> options,
                int (*run)(Session&, Query) = tell_result) {
    CLI::App* command = verb_(noun_, name, help, [run, action, service = service_, given = given_](Session& session) {
      return run(session, {service, action, *given});
    });
    for (const QueryOption& option : options) {
      command->add_option(option.name, (*given_)[option.parameter], option.help)->required(option.name[0] != '-');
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
  const QueryOption serial{"SERIAL", "SerialNumber", "as `ls` shows it"}, user{"USER", "UserName", "whose"};
  const QueryOption first{"CODE", "AuthenticationCode1", "that it shows"}, next{"NEXT", "AuthenticationCode2", "the one after"};
  noun.add("ls", "List them", "ListVirtualMFADevices", {}, tell_devices);
  noun.add("create", "Make one; prints its seed, once", "CreateVirtualMFADevice", {{"NAME", "VirtualMFADeviceName", ""}},
           tell_new_device);
  noun.add("enable", "Give it to a user", "EnableMFADevice", {serial, user, first, next});
  noun.add("disable", "Take it from him, as when it is lost", "DeactivateMFADevice", {serial, user});
  noun.add("delete", "Delete one that nobody has", "DeleteVirtualMFADevice", {serial}, delete_by_query)
      ->add_flag("-y,--yes", options.yes, "without asking");
}

void add_provider_verbs(QueryNoun noun, Options& options) {
  const QueryOption arn{"ARN", "OpenIDConnectProviderArn", "as `ls` shows it"}, client{"CLIENT", "ClientID", "its id"};
  noun.add("ls", "List them", "ListOpenIDConnectProviders", {}, tell_providers);
  noun.add("create", "Make one known, so that roles can trust it", "CreateOpenIDConnectProvider",
           {{"URL", "Url", "the issuer of its tokens"}, {"CLIENT", "ClientIDList.member.1", "the id that they are for"}});
  noun.add("show", "Show one", "GetOpenIDConnectProvider", {arn});
  noun.add("add-client", "Take its tokens for another client, too", "AddClientIDToOpenIDConnectProvider", {arn, client});
  noun.add("remove-client", "Take them no more", "RemoveClientIDFromOpenIDConnectProvider", {arn, client});
  noun.add("delete", "Delete one", "DeleteOpenIDConnectProvider", {arn}, delete_by_query)
      ->add_flag("-y,--yes", options.yes, "without asking");
}

void add_session_verbs(QueryNoun noun) {
  const QueryOption role{"ROLE", "RoleArn", "its ARN"}, name{"NAME", "RoleSessionName", "of the session, for the audit log"};
  const QueryOption seconds{"--seconds", "DurationSeconds", "how long it lasts"};
  const QueryOption serial{"--mfa", "SerialNumber", "the serial of a second factor"}, code{"--code", "TokenCode", "its code"};
  const QueryOption policy{"--policy", "Policy", "a document that narrows what the session may do"};
  const QueryOption external{"--external-id", "ExternalId", "if the role asks for one"};
  noun.add("whoami", "Show whose the credentials are", "GetCallerIdentity", {});
  noun.add("token", "Get temporary credentials of one's own", "GetSessionToken", {seconds, serial, code});
  noun.add("assume-role", "Get those of a role", "AssumeRole", {role, name, seconds, serial, code, policy, external});
}

}  // namespace

void add_query_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  add_device_verbs({app, verb, "iam", "mfa", "The second factors (TOTP) of a tenant's users"}, options);
  add_provider_verbs({app, verb, "iam", "oidc", "The OpenID Connect providers of a tenant"}, options);
  add_session_verbs({app, verb, "sts", "session", "Temporary credentials, for anybody who has credentials"});
}

}  // namespace gabion::admin
