#include "io/protocols/auth/passwords/password_rule.h"

#include <algorithm>
#include <bitset>
#include <vector>

#include "core/base/text.h"
#include "io/base/json/utf8.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

// Parts of the most common passwords in published leaks, apart from sequences.
constexpr std::string_view kCommonWords[] = {
    "1q2w3e4r",  "1qaz2wsx", "admin",    "administrator", "autumn",   "baseball", "changeme", "charlie",
    "dashboard", "dragon",   "football", "iloveyou",      "letmein",  "login",    "master",   "michael",
    "monkey",    "p@ssw0rd", "p@ssword", "passw0rd",      "password", "passwort", "patronus", "princess",
    "q1w2e3r4",  "root",     "secret",   "shadow",        "spring",   "starwars", "summer",   "sunshine",
    "superman",  "trustno1", "user",     "welcome",       "whatever", "winter",   "zaq12wsx"};
constexpr std::string_view kKeyboardRows[] = {"1234567890", "qwertyuiop", "asdfghjkl", "zxcvbnm"};
constexpr size_t kWordBytesMin = 3;  // shorter names are ignored

// The user's name and email address, whole and in parts.
std::vector<std::string> words_of(const PasswordOwner& owner) {
  std::vector<std::string> words;
  const auto add = [&](std::string_view text) {
    if (text.size() >= kWordBytesMin) words.push_back(ascii_lower(text));
  };
  add(owner.email);
  add(owner.email.substr(0, owner.email.find('@')));
  std::string_view name = owner.name;
  while (!name.empty()) add(http::take_until(name, ' '));
  return words;
}

// The length of the longest word that `text` starts with, or 0.
size_t word_at(std::string_view text, const std::vector<std::string>& words) {
  size_t longest = 0;
  const auto look = [&](std::string_view word) {
    if (text.starts_with(word)) longest = std::max(longest, word.size());
  };
  for (const std::string_view word : kCommonWords) look(word);
  for (const std::string& word : words) look(word);
  return longest;
}

// Whether `next` is easy to guess after `before`: the same character, or a neighbour of it.
bool is_expected(char before, char next) {
  if (before == next) return true;
  const bool are_near = before - next == 1 || next - before == 1;
  if (are_near && http::is_alphanumeric(before) && http::is_alphanumeric(next)) return true;
  return std::any_of(std::begin(kKeyboardRows), std::end(kKeyboardRows), [&](std::string_view row) {
    const size_t a = row.find(before);
    const size_t b = row.find(next);
    return a != std::string_view::npos && b != std::string_view::npos && (a + 1 == b || b + 1 == a);
  });
}

size_t own_characters(std::string_view password, const std::vector<std::string>& words) {
  std::bitset<256> own;
  char before = '\0';
  for (size_t at = 0; at < password.size();) {
    if (const size_t word = word_at(password.substr(at), words); word > 0) {
      at += word;
      before = '\0';
      continue;
    }
    if (!is_expected(before, password[at])) own.set(static_cast<unsigned char>(password[at]));
    before = password[at++];
  }
  return own.count();
}

// The length of the part that the password repeats, or of the whole password if it repeats nothing.
size_t period_of(std::string_view password) {
  for (size_t period = 1; period <= password.size() / 2; ++period) {
    if (password.substr(period) == password.substr(0, password.size() - period)) return period;
  }
  return password.size();
}

std::optional<std::string> guessing_fault(std::string_view password, const PasswordOwner& owner) {
  constexpr std::string_view kInstead = "; try several unrelated words";
  const std::string folded = ascii_lower(password);
  const size_t period = period_of(folded);
  if (period < limits::kPasswordCharactersMin) {
    return "is too easy to guess: it repeats the same " + std::to_string(period) +
           (period == 1 ? " character" : " characters") + std::string(kInstead);
  }
  const size_t own = own_characters(folded, words_of(owner));
  if (own >= limits::kPasswordOwnCharactersMin) return std::nullopt;
  return "is too easy to guess: excluding common words, your name and email address, and sequences such as "
         "1234, it has only " +
         std::to_string(own) + " of the " + std::to_string(limits::kPasswordOwnCharactersMin) +
         " distinct characters required" + std::string(kInstead);
}

}  // namespace

std::optional<std::string> password_fault(std::string_view password, const PasswordOwner& owner) {
  // Counts code points. The bytes after a code point's first one begin with the bits 10.
  const auto characters = std::count_if(password.begin(), password.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
  });
  if (static_cast<size_t>(characters) < limits::kPasswordCharactersMin) {
    return "is too short: use at least " + std::to_string(limits::kPasswordCharactersMin) +
           " characters, for example several words";
  }
  if (password.size() > limits::kPasswordBytesMax) {
    return "is too long: use at most " + std::to_string(limits::kPasswordBytesMax) + " bytes";
  }
  if (!json::is_valid_utf8(password)) return "must be valid UTF-8";
  if (password.find('\0') != std::string_view::npos) {
    return "must not contain a NUL character";
  }
  if (ascii_lower(password) == ascii_lower(owner.email)) return "must not be the same as the email address";
  return guessing_fault(password, owner);
}

}  // namespace patronus::auth
