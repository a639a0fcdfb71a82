// How much memory this process may use.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

namespace patronus::uv {

// The lowest memory limit of the process's control group and of the groups above it, in version 1 or 2;
// nullopt if they have none. libuv 1.44 reads only the topmost group of version 1. `root` stands for "/" in
// tests.
[[nodiscard]] std::optional<uint64_t> control_group_memory(const std::string& root = "");

// The memory limit in bytes: `setting`, unless it is 0. Otherwise the control group's limit, or the machine's
// memory if that is less.
[[nodiscard]] uint64_t memory_limit(uint64_t setting);

// The resident memory of a process that no file backs; 0 if it is unknown.
[[nodiscard]] uint64_t anonymous_memory(pid_t process);

// What this process can allocate besides what it has, without swapping and within its control group's limit.
[[nodiscard]] uint64_t free_memory();

}  // namespace patronus::uv
