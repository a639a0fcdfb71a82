#pragma once

namespace patronus {

// Such as "0.3.0". It has a source of its own, so that it stays one string in the development build, where
// tests/e2e/monitoring/test_findings.py replaces it.
extern const char* const kProgramVersion;
// The only other release that can run beside this one. Its cluster version is protocol::kPrevious.
inline constexpr const char* kPreviousRelease = "0.4.0";

}  // namespace patronus
