// The rules for new passwords.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::auth {

struct PasswordOwner {
  std::string_view email;
  std::string_view name;
};

// What is wrong with `password` for this user, and what would be accepted; nullopt if it is allowed. A
// password is the bytes as given, here and when it is hashed: nothing is normalised, trimmed or folded. So
// the same characters typed as other code points are a different password.
//
// There are no rules about kinds of characters. What counts is the length, and that the password is not among
// the first that an attacker would try (NIST SP 800-63B section 5.1.1.2). Characters that can be guessed from
// the others don't count: common words, the user's name and email address, neighbours in the alphabet or on
// the keyboard. At least limits::kPasswordOwnCharactersMin different ones must remain. A repeated text counts
// only once towards the length.
[[nodiscard]] std::optional<std::string> password_fault(std::string_view password,
                                                        const PasswordOwner& owner);

}  // namespace patronus::auth
