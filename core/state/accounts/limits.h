// Limits of accounts and sessions. Decoders and apply() read them, so they belong to a cluster version.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kUsersMax = 10'000;
inline constexpr size_t kSessionsBytesMax = 384 * kMiB;  // memory for a million sessions
inline constexpr size_t kSessionsPerUserMax = 100;
inline constexpr size_t kSigningKeysMax = 8;
inline constexpr size_t kUserNameBytesMax = 256;
inline constexpr size_t kUsernameBytesMax = 40;  // the same limit as Gitea's
// Counts all usernames ever assigned. Later users get names such as user-17.
inline constexpr size_t kUsernamesMax = 100'000;
inline constexpr size_t kPersonalTokensMax = 16;  // of a user
inline constexpr size_t kPersonalTokenApplicationsMax = 16;
inline constexpr size_t kApplicationUsesMax = 32;  // of a user: the applications whose last use is kept
inline constexpr size_t kStoredPasswordBytesMax = 512;
inline constexpr size_t kSessionAddressBytesMax = 64;
inline constexpr size_t kSessionAgentBytesMax = 256;
inline constexpr size_t kPasskeysMax = 10;           // of a user
inline constexpr size_t kPasskeyIdBytesMax = 1'023;  // from the WebAuthn specification
inline constexpr size_t kPasskeyBytesMax = 600;      // an RSA key of 4,096 bits fits
inline constexpr size_t kPasskeyNameBytesMax = 64;
inline constexpr size_t kRecoveryCodes = 10;
inline constexpr size_t kChallengesMax = 100;  // used but unexpired challenges of one user
inline constexpr size_t kIssuerBytesMax = 255;
inline constexpr size_t kSubjectBytesMax = 255;  // from the OpenID Connect specification
inline constexpr size_t kProviderSettingsBytesMax = 96 * kKiB;
inline constexpr size_t kPublicKeyBytesMax = 64;
inline constexpr size_t kWrappedKeyBytesMax = 256;
inline constexpr size_t kTouchesPerEntryMax = 4'096;  // sessions that are used on one node within a second
inline constexpr size_t kSessionsExpiredPerApplyMax = 256;
inline constexpr Duration kAccessTokenLife = 15min;
inline constexpr Duration kRefreshGrace = 30s;  // in which the previous refresh token still works

static_assert(kEntryBytesMax >= kTouchesPerEntryMax * (kAccountIdBytesMax + 4) + 1024);

}  // namespace patronus::limits
