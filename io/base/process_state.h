// Resets what a process inherits from its parent and must not depend on: closed standard descriptors, the
// file mode mask, signals, core dumps.
#pragma once

#include <array>
#include <csignal>

namespace patronus {

// Call this first in main(), while there is one thread and no open file.
//
// - Opens descriptors 0 to 2 if they are closed. Otherwise the next opened file would get such a number, and
//   output meant for the terminal would be written into it.
// - New files are readable by this user alone: most hold secrets or password hashes.
// - Unblocks all signals, and stops ignoring SIGCHLD.
// - Disables core dumps, which would contain keys and passwords. Root can still attach a debugger.
// - Sets the name that ps shows. After the process has restarted itself that would be "exe".
void reset_process_state(const char* name);

// For a child that runs the user's own command: undoes reset_process_state(), and closes the descriptors that
// this process has opened.
void restore_inherited_state();
// Closes the inherited descriptors but for standard error, so that this process keeps no pipe open.
void close_inherited_descriptors();

// Writes to a closed pipe, or beyond the file size limit, return an error instead of ending the process.
void let_writes_fail();

struct NamedSignal {
  int number;
  const char* name;
};
// They mean something to other servers, so scripts and people send them. By default they end a process.
inline constexpr std::array<NamedSignal, 4> kStraySignals{
    {{SIGUSR1, "SIGUSR1"}, {SIGUSR2, "SIGUSR2"}, {SIGALRM, "SIGALRM"}, {SIGPWR, "SIGPWR"}}};
void ignore_stray_signals();

}  // namespace patronus
