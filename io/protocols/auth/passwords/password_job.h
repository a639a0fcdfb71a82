// Jobs for hashing or verifying passwords, and their results. Production uses threads (password_workers.h),
// the simulator its own implementation.
#pragma once

#include <cstdint>
#include <string>

namespace patronus::auth {

enum class PasswordTask : uint8_t { kHash, kVerify };

struct PasswordJob {
  uint64_t id = 0;  // chosen by the caller, returned with the result
  PasswordTask task = PasswordTask::kVerify;
  std::string password;
  std::string stored;  // to verify against; not used for hashing
  // These determine the order of jobs (password_queue.h).
  std::string address = {};  // the client's
  std::string user = {};     // whose password it is; empty: ignored for the order
};

enum class PasswordOutcome : uint8_t {
  kDone,     // hashed, or the password matches
  kDiffers,  // verified, and it doesn't match
  kBusy,     // dropped before it began: too many others wait
  kFailed,   // no memory: the password is neither right nor wrong
};

struct PasswordDone {
  uint64_t id = 0;
  PasswordOutcome outcome = PasswordOutcome::kFailed;
  std::string hash;  // of a kHash job that is done
};

}  // namespace patronus::auth
