#include "io/services/settings/wrapped_secrets.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "core/state/system_data.h"
#include "io/services/accounts/provider_secret.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/cluster/records/acme_options.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/notifications/records.h"

namespace patronus::api {
namespace {

struct WrappedSecret {
  std::string_view ns;
  // Returns nullopt if there is nothing to encrypt again.
  std::optional<BatchOp> (*rewrapped)(const StateView&, auth::ClusterSecrets&);
};

constexpr auto kWrappedSecrets = std::to_array<WrappedSecret>({
    {kJoinNamespace, rewrapped_authority},
    {kJoinNamespace, rewrapped_shared_certificate},
    {kJoinNamespace, rewrapped_acme_options},
    {kNotificationNamespace, notify::rewrapped_targets},
    {kConfigNamespace, rewrapped_client_secret},
    {kConfigNamespace, rewrapped_backup_credentials},
});

constexpr bool is_listed_as_declared(const SystemData& data) {
  return (data.holds == SystemData::Holds::kWrappedSecrets) ==
         std::ranges::contains(kWrappedSecrets, data.name, &WrappedSecret::ns);
}
static_assert(std::ranges::all_of(kSystemData, is_listed_as_declared),
              "exactly those namespaces have rows here that hold wrapped secrets");

}  // namespace

std::vector<BatchOp> rewrapped_secrets(const StateView& state, auth::ClusterSecrets& secrets) {
  std::vector<BatchOp> writes;
  for (const WrappedSecret& secret : kWrappedSecrets) {
    if (std::optional<BatchOp> write = secret.rewrapped(state, secrets)) writes.push_back(std::move(*write));
  }
  return writes;
}

}  // namespace patronus::api
