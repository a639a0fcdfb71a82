// The commands of patronusctl. Each function adds its verbs to the parser. The verb that the user typed
// stores its function in `run`, which returns the exit code.
#pragma once

#include <functional>
#include <string>

#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/parser_fwd.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

using Run = std::function<int()>;

void add_api_command(CLI::App& app, const Connection& connection, Run& run);
void add_backup_commands(CLI::App& app, const Connection& connection, Run& run);
void add_balancer_commands(CLI::App& app, const Connection& connection, Run& run);
void add_bench_commands(CLI::App& app, const Format& format, Run& run);
// status, history, node, leader
void add_cluster_commands(CLI::App& app, const Connection& connection, Run& run);
void add_completion_command(CLI::App& app, Run& run);
void add_config_commands(CLI::App& app, const Format& format, Run& run);
void add_doctor_command(CLI::App& app, const Connection& connection, Run& run);
// export postgres
void add_export_commands(CLI::App& app, const Connection& connection, Run& run);
// init-admin
void add_first_admin_command(CLI::App& app, const Connection& connection, Run& run);
void add_group_commands(CLI::App& app, const Connection& connection, Run& run);
void add_key_commands(CLI::App& app, const Connection& connection, Run& run);
void add_lock_commands(CLI::App& app, const Connection& connection, Run& run);
void add_login_command(CLI::App& app, const Connection& connection, Run& run);
void add_namespace_commands(CLI::App& app, const Connection& connection, Run& run);
void add_audit_commands(CLI::App& app, const Connection& connection, Run& run);
// policy, path
void add_policy_commands(CLI::App& app, const Connection& connection, Run& run);
// probe-responder, site probe-key
void add_probe_commands(CLI::App& app, const Connection& connection, Run& run);
// etcd import
void add_etcd_commands(CLI::App& app, const Connection& connection, Run& run);
// redis import, export
void add_redis_commands(CLI::App& app, const Connection& connection, Run& run);
// render litestream
void add_render_command(CLI::App& app, Run& run);
// render haproxy, render prometheus
void add_render_cluster_commands(CLI::App& app, const Connection& connection, Run& run);
// login, logout, session
void add_session_commands(CLI::App& app, const Connection& connection, Run& run);
void add_snapshot_commands(CLI::App& app, const Connection& connection, Run& run);
void add_sso_commands(CLI::App& app, const Connection& connection, Run& run);
void add_state_commands(CLI::App& app, const Connection& connection, Run& run);
void add_tls_commands(CLI::App& app, const Format& format, Run& run);
void add_token_commands(CLI::App& app, const Connection& connection, Run& run);
void add_upgrade_commands(CLI::App& app, const Connection& connection, Run& run);
void add_user_commands(CLI::App& app, const Connection& connection, Run& run);

// config get, set, unset. The verb `config` must exist.
void add_cluster_config_commands(CLI::App& app, const Connection& connection, Run& run);
// node recover. The verb `node` must exist.
void add_fork_command(CLI::App& app, const Connection& connection, Run& run);
void add_recover_command(CLI::App& app, const Connection& connection, Run& run);
// setup, node invite. The verb `node` must exist.
void add_setup_commands(CLI::App& app, const Connection& connection, Run& run);
// user recover. The verb `user` must exist.
void add_recover_user_command(CLI::App& app, const Connection& connection, Run& run);
// state export, import. The verb `state` must exist.
void add_state_file_commands(CLI::App& app, const Connection& connection, Run& run);
// site, alarm. The verb `site` must exist.
void add_site_commands(CLI::App& app, const Connection& connection, Run& run);
// backup run and its child processes
void add_local_backup_commands(CLI::App* backup, const Format& format, Run& run);
// backup restore
void add_restore_lost_command(CLI::App* backup, const Format& format, Run& run);

// Logs in and stores the session for later commands. Prints the result and returns the exit code.
[[nodiscard]] int log_in(Cluster& cluster, const std::string& email, const std::string& password);
// /etc/default/haproxy with the settings that make Debian's service read the configuration of Patronus. Keeps
// all other lines.
[[nodiscard]] std::string with_our_configuration(const std::string& defaults);

}  // namespace patronus::ctl
