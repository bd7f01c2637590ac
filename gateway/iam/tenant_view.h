// TenantView is a tenant at one moment, ready for use: its data, the identities that are let in with their parsed policies, and
// the keys that they sign with. Immutable; shared by all who read it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gateway/iam/credentials.h"
#include "gateway/iam/secret_box.h"
#include "gateway/iam/tenant_data.h"
#include "gateway/iam/tenant_state.h"

namespace gabion::gateway::iam {

const std::string& current_document(const ManagedPolicy& policy);

class TenantView {
 public:
  struct Key {
    std::string id;
    std::string secret;
    IdentityPtr identity;
  };

  // What did not change since `before` (which may be nullptr) is taken over from there, not parsed again.
  TenantView(TenantData data, const SecretBox& box, const TenantView* before);

  const TenantData& data() const { return data_; }
  const std::string& name() const { return data_.tenant.name(); }
  // By the id that is never given twice: of a user, of a role (whose sessions are made from it), or of the tenant for its root.
  // nullptr: there is nobody, or he is not let in.
  IdentityPtr identity(std::string_view id) const;
  IdentityPtr identity_even_if_suspended(std::string_view id) const;
  // Of the id, let in or not; nullptr: there is none.
  const User* user(std::string_view id) const;
  const Group* group(std::string_view id) const;
  // The version that counts, of a managed policy of the tenant or one that all have. nullptr: there is none.
  PolicyPtr policy(std::string_view arn) const;
  // That may sign now, unless the tenant is suspended.
  const std::vector<Key>& keys() const { return keys_; }
  // They are not among keys(), so that only the admin API knows them.
  const std::vector<Credential>& admin_keys() const { return admin_keys_; }

 private:
  // What an entity says, read once.
  struct Parsed {
    bool sound = true;  // nothing is damaged. Whoever depends on what is damaged is shut out, as it may have forbidden something
    std::vector<PolicyPtr> policies;  // inline ones; of a managed policy the version that counts
    struct Key {
      std::string id, secret;
      PolicyPtr narrowing;  // nullptr: none
      bool device = false;
    };
    std::vector<Key> keys;
  };
  using ParsedPtr = std::shared_ptr<const Parsed>;

  template <class T>
  static Parsed parse(const T& entity, const SecretBox& box);
  static void add_keys(Parsed& out, const google::protobuf::RepeatedPtrField<AccessKey>& keys, const SecretBox& box);
  template <class T>
  void parse_all(const Named<T>& entities, const SecretBox& box, const TenantView* before);
  // False: something that it refers to is missing or damaged.
  template <class T>
  bool collect(const T& entity, Identity& identity) const;
  template <class T>
  IdentityPtr make_identity(const T& entity, Identity::Kind kind, std::string_view kind_name) const;
  template <class T>
  void make_identities(const Named<T>& entities, Identity::Kind kind, std::string_view kind_name, const TenantView* before);
  void add_keys(const Parsed& parsed, const IdentityPtr& owner);
  void add_admin_keys(const SecretBox& box);
  bool shares_with(const TenantView& before) const;

  const TenantData data_;
  std::unordered_map<const void*, ParsedPtr> parsed_;                          // by entity
  std::unordered_map<std::string, PolicyPtr> managed_;                         // by ARN
  std::unordered_map<std::string, IdentityPtr> identities_;                    // by id
  std::unordered_map<std::string_view, const User*> users_;                    // by id
  std::unordered_map<std::string_view, const Group*> groups_;                  // by id
  std::vector<Key> keys_;
  std::vector<Credential> admin_keys_;
};

using TenantPtr = std::shared_ptr<const TenantView>;

}  // namespace gabion::gateway::iam
