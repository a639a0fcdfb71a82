#pragma once

namespace patronus {

// Such as "0.3.0". It is defined in its own source file so that the development binary has only one copy of
// the string, which tests/e2e/monitoring/test_findings.py replaces.
extern const char* const kProgramVersion;
// The only other release that can run beside this one. Its cluster version is protocol::kPrevious.
inline constexpr const char* kPreviousRelease = "0.4.0";

}  // namespace patronus
