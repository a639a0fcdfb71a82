#include "io/services/endpoints.h"

#include <span>
#include <vector>

#include "io/services/bundling/service.h"

namespace patronus::api {

// Each function is defined in the file of its resource.
std::span<const Operation> access_point_operations();
std::span<const Operation> access_report_operations();
std::span<const Operation> activity_operations();
std::span<const Operation> admin_operations();
std::span<const Operation> application_check_operations();
std::span<const Operation> application_login_operations();
std::span<const Operation> application_logout_operations();
std::span<const Operation> application_operations();
std::span<const Operation> application_recheck_operations();
std::span<const Operation> archive_operations();
std::span<const Operation> backup_target_operations();
std::span<const Operation> kit_operations();
std::span<const Operation> audit_operations();
std::span<const Operation> authority_operations();
std::span<const Operation> backup_operations();
std::span<const Operation> balancer_agent_operations();
std::span<const Operation> balancer_operations();
std::span<const Operation> batch_operations();
std::span<const Operation> certificate_operations();
std::span<const Operation> checklist_operations();
std::span<const Operation> cluster_operations();
std::span<const Operation> config_operations();
std::span<const Operation> device_operations();
std::span<const Operation> etcd_cluster_operations();
std::span<const Operation> etcd_election_operations();
std::span<const Operation> etcd_import_operations();
std::span<const Operation> etcd_key_operations();
std::span<const Operation> etcd_lease_operations();
std::span<const Operation> event_operations();
std::span<const Operation> factor_operations();
std::span<const Operation> group_operations();
std::span<const Operation> health_operations();
std::span<const Operation> history_operations();
std::span<const Operation> holder_operations();
std::span<const Operation> invitation_operations();
std::span<const Operation> join_operations();
std::span<const Operation> join_check_operations();
std::span<const Operation> join_token_operations();
std::span<const Operation> key_operations();
std::span<const Operation> key_scan_operations();
std::span<const Operation> lease_operations();
std::span<const Operation> lock_operations();
std::span<const Operation> login_operations();
std::span<const Operation> member_operations();
std::span<const Operation> namespace_operations();
std::span<const Operation> notification_operations();
std::span<const Operation> page_operations();
std::span<const Operation> password_operations();
std::span<const Operation> personal_token_operations();
std::span<const Operation> proof_operations();
std::span<const Operation> provider_login_operations();
std::span<const Operation> provider_logout_operations();
std::span<const Operation> provider_settings_operations();
std::span<const Operation> provider_check_operations();
std::span<const Operation> redis_command_operations();
std::span<const Operation> restore_operations();
std::span<const Operation> secret_operations();
std::span<const Operation> session_operations();
std::span<const Operation> shared_certificate_operations();
std::span<const Operation> snapshot_operations();
std::span<const Operation> socket_operations();
std::span<const Operation> token_operations();
std::span<const Operation> upgrade_operations();
std::span<const Operation> user_operations();
std::span<const Operation> watch_operations();
std::span<const Operation> weight_operations();

constexpr Resource kResources[] = {{"dashboard", page_operations},
                                   {"health", health_operations},
                                   {"health", certificate_operations},
                                   {"cluster", cluster_operations},
                                   {"cluster", checklist_operations},
                                   {"cluster", member_operations},
                                   {"cluster", join_token_operations},
                                   {"cluster", join_operations},
                                   {"cluster", join_check_operations},
                                   {"balancers", balancer_operations},
                                   {"balancers", balancer_agent_operations},
                                   {"balancers", shared_certificate_operations},
                                   {"cluster", upgrade_operations},
                                   {"cluster", authority_operations},
                                   {"admin", admin_operations},
                                   {"admin", snapshot_operations},
                                   {"admin", restore_operations},
                                   {"admin", backup_operations},
                                   {"admin", backup_target_operations},
                                   {"admin", archive_operations},
                                   {"admin", kit_operations},
                                   {"state", key_operations},
                                   {"state", batch_operations},
                                   {"state", watch_operations},
                                   {"streams", socket_operations},
                                   {"etcd", etcd_key_operations},
                                   {"etcd", etcd_lease_operations},
                                   {"etcd", etcd_cluster_operations},
                                   {"etcd", etcd_election_operations},
                                   {"etcd", etcd_import_operations},
                                   {"state", lease_operations},
                                   {"state", lock_operations},
                                   {"auth", login_operations},
                                   {"auth", password_operations},
                                   {"auth", session_operations},
                                   {"users", user_operations},
                                   {"users", token_operations},
                                   {"applications", application_check_operations},
                                   {"applications", application_recheck_operations},
                                   {"applications", personal_token_operations},
                                   {"applications", access_report_operations},
                                   {"applications", application_login_operations},
                                   {"applications", application_logout_operations},
                                   {"applications", application_operations},
                                   {"applications", key_scan_operations},
                                   {"applications", activity_operations},
                                   {"cluster", history_operations},
                                   {"audit", audit_operations},
                                   {"namespaces", namespace_operations},
                                   {"users", group_operations},
                                   {"cluster", config_operations},
                                   {"cluster", secret_operations},
                                   {"cluster", weight_operations},
                                   {"cluster", event_operations},
                                   {"applications", access_point_operations},
                                   {"state", holder_operations},
                                   {"state", redis_command_operations},
                                   {"users", invitation_operations},
                                   {"auth", proof_operations},
                                   {"auth", factor_operations},
                                   {"auth", device_operations},
                                   {"notifications", notification_operations},
                                   {"sso", provider_settings_operations},
                                   {"sso", provider_check_operations},
                                   {"sso", provider_login_operations},
                                   {"sso", provider_logout_operations}};

const Endpoints& endpoints() {
  static const Endpoints kEndpoints = [] {
    std::vector<Resource> all(std::from_range, kResources);
    all.append_range(bundled_resources());
    return Endpoints(all);
  }();
  return kEndpoints;
}

}  // namespace patronus::api
