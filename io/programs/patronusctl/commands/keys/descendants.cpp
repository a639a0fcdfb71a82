#include "io/programs/patronusctl/commands/keys/descendants.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>

namespace patronus::ctl {
namespace {

struct ListedProcess {
  pid_t id = 0;
  char state = '?';
  pid_t parent = 0;
  pid_t session = 0;
};

// Lists all processes, keyed by parent pid. It parses proc_pid_stat(5), whose command name may contain any
// character, including ')'.
std::multimap<pid_t, ListedProcess> all_processes() {
  std::multimap<pid_t, ListedProcess> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
       at.increment(error)) {
    ListedProcess process;
    if (!(std::istringstream(at->path().filename().string()) >> process.id)) continue;
    std::ostringstream content;
    content << std::ifstream(at->path() / "stat").rdbuf();
    const std::string text = content.str();
    pid_t group = 0;
    if (std::istringstream(text.substr(text.rfind(')') + 1)) >> process.state >> process.parent >> group >>
        process.session)
      all.emplace(process.parent, process);
  }
  return all;
}

}  // namespace

void adopt_orphans() { ::prctl(PR_SET_CHILD_SUBREAPER, 1); }

std::vector<pid_t> descendants(std::optional<pid_t> session) {
  std::multimap<pid_t, ListedProcess> all = all_processes();
  std::vector<pid_t> found;
  std::vector<pid_t> parents{::getpid()};
  while (!parents.empty()) {
    auto child = all.extract(parents.back());
    if (child.empty()) {
      parents.pop_back();
      continue;
    }
    const ListedProcess& process = child.mapped();
    parents.push_back(process.id);
    if (process.state != 'Z' && (!session || process.session == *session)) found.push_back(process.id);
  }
  return found;
}

void kill_descendants(std::optional<pid_t> session) {
  constexpr int kRoundsMax = 100;
  for (int round = 0; round < kRoundsMax; ++round) {
    bool any = false;
    for (const pid_t process : descendants(session)) any = ::kill(process, SIGKILL) == 0 || any;
    if (!any) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
}

}  // namespace patronus::ctl
