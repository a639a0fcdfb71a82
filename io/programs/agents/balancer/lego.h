// How lego 4 and lego 5 are called, and what their output means.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/contract/cluster/balancer_agent.h"

namespace patronus::ctl::balancer {

struct Lego {
  std::string program;
  bool is_version_5 = false;
};

// The command, environment and files for one run of lego in an empty directory.
struct LegoRun {
  std::vector<std::string> command = {};
  std::vector<std::string> variables = {};
  std::string account_key_file = {};
  std::string account_file = {};  // if it exists, lego looks the account up instead of registering it
  std::string ca_file = {};
  std::string result_files = {};  // the path of the results, without the extension .crt or .key
};
// Fails if a value in the task is unsafe as a command-line argument or as part of a path.
Result<LegoRun> lego_run(const contract::AcmeTask& task, const Lego& lego, const std::string& directory);

// lego runs as root, so it gets only variables that `help`, the output of `lego dnshelp -c PROVIDER`, lists,
// and none that names a file.
Result<> check_dns_settings(const contract::AcmeTask& task, const std::string& help);

// Writes the files that lego needs for the task, and registers the account unless lego can. It blocks.
Result<Lego> prepare_lego(const contract::AcmeTask& task, const std::string& program,
                          const std::string& directory);

// The cause of a failure in lego's output, without the steps before it.
[[nodiscard]] std::string cause_in(const std::string& output);
// The task's names without those that `cause` blames. Empty if it blames none, or if the cluster wouldn't
// take a certificate for the others.
[[nodiscard]] std::vector<std::string> names_worth_ordering(const contract::AcmeTask& task,
                                                            const std::string& cause);

}  // namespace patronus::ctl::balancer
