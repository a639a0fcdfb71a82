#include "io/programs/patronusctl/base/services.h"

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <thread>

#include "io/base/child.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

constexpr Duration kProgramTimeout = std::chrono::seconds(90);  // systemd's default start timeout
constexpr Duration kConditionPollInterval = std::chrono::milliseconds(50);
constexpr Duration kStillWaitingAfter = std::chrono::seconds(10);

std::vector<std::string> systemctl_with(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  return arguments;
}

}  // namespace

std::string find_program(const std::string& name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* path = std::getenv("PATH");
  std::istringstream directories(std::string(path == nullptr ? "/usr/bin" : path) + ":/usr/sbin");
  for (std::string candidate; std::getline(directories, candidate, ':');) {
    if (!candidate.empty() && ::access(candidate.append("/").append(name).c_str(), X_OK) == 0)
      return candidate;
  }
  return "";
}

void run_program(const std::vector<std::string>& command, const std::string& failure) {
  const Ended done = or_stop(run_child(command, kProgramTimeout), failure);
  if (done.code == 0) return;
  // HAProxy begins with its version and path, which would push the cause out of a shortened message.
  std::string_view output = done.output;
  while (output.starts_with("[NOTICE]") && output.contains('\n')) output.remove_prefix(output.find('\n') + 1);
  throw Stop{kError, failure + std::string(trimmed(output))};
}

void delete_tree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) throw Stop{kError, "cannot delete '" + path + "': " + error.message()};
}

bool has_systemd() { return is_there("/run/systemd/system"); }

void systemctl(const std::vector<std::string>& arguments, const std::string& failure) {
  run_program(systemctl_with(arguments), failure);
}

// systemctl disable would also unlink a unit that is installed outside /usr.
void stop_for_good(const std::string& service) {
  systemctl({"stop", service}, "failed to stop " + service + ": ");
  ::unlink(("/etc/systemd/system/multi-user.target.wants/" + service + ".service").c_str());
}

bool systemctl_agrees(const std::vector<std::string>& arguments) {
  const auto done = run_child(systemctl_with(arguments), kProgramTimeout);
  return done.ok() && done->code == 0;
}

bool happens_within(Duration timeout, const std::function<bool()>& has_happened) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  while (!has_happened()) {
    if (std::chrono::steady_clock::now() >= end) return false;
    std::this_thread::sleep_for(kConditionPollInterval);
  }
  return true;
}

void wait_until(const std::string& what, const std::string& service, Duration timeout,
                const std::function<bool()>& has_happened) {
  flush_output();
  const auto end = std::chrono::steady_clock::now() + timeout;
  print_error("waiting until " + what);
  while (!happens_within(kStillWaitingAfter, has_happened)) {
    if (std::chrono::steady_clock::now() >= end || systemctl_agrees({"is-failed", "--quiet", service}))
      throw Stop{kError, "gave up waiting until " + what + "; for details, run journalctl -u " + service};
    print_error("still waiting; to check progress, run journalctl -u " + service);
  }
  print_error(what);
}

}  // namespace patronus::ctl
