#include "core/state/accounts/usernames.h"

#include <algorithm>
#include <array>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/text.h"
#include "core/state/system_data.h"

namespace patronus {
namespace {

// This prefix plus the user's create_revision is a unique name that needs no reservation.
constexpr std::string_view kNumberedPrefix = "user-";
// The longest stem that is taken from an email address, so that a suffix still fits.
constexpr size_t kStemBytesMax = 24;
constexpr int kNumberedTriesMax = 9;

// Applications give these names special rights, or refuse them.
constexpr auto kSpecialNames = std::to_array<std::string_view>(
    {"admin", "administrator", "anonymous", "api",     "assets", "explore", "ghost",
     "git",   "guest",         "login",     "metrics", "nobody", "org",     "owner",
     "root",  "superuser",     "sysadmin",  "sysop",   "system", "user"});
// Gitea serves a user's keys and feeds at such names.
constexpr auto kSpecialEndings = std::to_array<std::string_view>({".atom", ".gpg", ".keys", ".png", ".rss"});

bool is_name_digit(char c) { return c >= '0' && c <= '9'; }
bool is_name_separator(char c) { return c == '.' || c == '-' || c == '_'; }
bool is_name_character(char c) { return (c >= 'a' && c <= 'z') || is_name_digit(c); }

bool is_numbered_name(std::string_view key) {
  return key.starts_with(kNumberedPrefix) &&
         std::ranges::all_of(key.substr(kNumberedPrefix.size()), is_name_digit);
}

bool is_special_name(std::string_view name) {
  return std::ranges::count(kSpecialNames, name) > 0 ||
         std::ranges::any_of(kSpecialEndings, [&](std::string_view end) { return name.ends_with(end); });
}

// Reduces text to lower-case letters and digits, with single separators between them.
std::string stem_of(std::string_view text) {
  std::string stem;
  for (const char c : ascii_lower(text)) {
    const bool separates = is_name_separator(c) && !stem.empty() && !is_name_separator(stem.back());
    if (stem.size() < kStemBytesMax && (is_name_character(c) || separates)) stem += c;
  }
  if (!stem.empty() && is_name_separator(stem.back())) stem.pop_back();
  return stem;
}

// Returns candidate usernames, the best first. If the email address is unverified, the only candidate has a
// number: otherwise a user could pick an address that yields the name of somebody else's account in an
// application.
std::vector<std::string> names_for(const User& user, bool is_email_trusted) {
  const std::string_view email = user.email;
  const std::string stem = stem_of(email.substr(0, email.find_first_of("+@")));
  if (stem.empty()) return {};
  std::vector<std::string> names;
  if (is_email_trusted) {
    const std::string_view domain = email.substr(email.find('@') + 1);
    names = {stem, stem + "-" + stem_of(domain.substr(0, domain.find('.')))};
    for (int number = 2; number <= kNumberedTriesMax; ++number)
      names.push_back(stem + std::to_string(number));
  }
  names.push_back(stem + "-" + std::to_string(user.create_revision.value));
  return names;
}

void derive_username(const std::string& id, bool is_email_trusted, Accounts& accounts, Transaction& keys) {
  const User& user = *accounts.user(id);
  const bool has_space = keys.keys().count(kUsernameNamespace) < limits::kUsernamesMax;
  const std::vector<std::string> names = names_for(user, is_email_trusted);
  const auto chosen = std::ranges::find_if(names, [&](const std::string& name) {
    keys.keys().meter().add(limits::kRedisFindWork);
    return has_space && !username_fault(name) && !is_special_name(name) &&
           (!keys.keys().get(kUsernameNamespace, name) || MUTANT(kReuseUsernames));
  });
  keys.keys().meter().add(2 * limits::kChangedRowWork);
  if (chosen != names.end()) keys.put(kUsernameNamespace, {*chosen, id});
  accounts.set_username(id, chosen != names.end()
                                ? *chosen
                                : std::string(kNumberedPrefix) + std::to_string(user.create_revision.value));
}

struct ChosenName {
  std::string_view user_id;
  std::string_view name;  // empty: the operation chooses none
};

ChosenName chosen_name(const AccountOp& op) {
  if (const auto* created = std::get_if<CreateUserOp>(&op)) return {created->id, created->username};
  if (const auto* updated = std::get_if<UpdateUserOp>(&op)) return {updated->id, updated->username};
  return {};
}

}  // namespace

std::optional<std::string> username_fault(std::string_view name) {
  const std::string key = ascii_lower(name);
  const auto is_allowed = [](char c) { return is_name_character(c) || is_name_separator(c); };
  const auto are_separators = [](char a, char b) { return is_name_separator(a) && is_name_separator(b); };
  if (key.empty() || key.size() > limits::kUsernameBytesMax)
    return "a username has 1 to " + std::to_string(limits::kUsernameBytesMax) + " characters";
  if (!std::ranges::all_of(key, is_allowed) || is_name_separator(key.front()) ||
      is_name_separator(key.back()) || std::ranges::adjacent_find(key, are_separators) != key.end())
    return "a username consists of ASCII letters and digits, with single '.', '-' or '_' between them";
  if (is_numbered_name(key)) return "names such as user-17 are reserved for automatic use";
  return std::nullopt;
}

Outcome check_username(const AccountOp& op, const Keys& keys) {
  const auto [user_id, name] = chosen_name(op);
  if (name.empty()) return Outcome::kOk;
  if (username_fault(name)) return Outcome::kRefused;
  if (const std::optional<KeyView> owner = keys.get(kUsernameNamespace, ascii_lower(name)))
    return owner->value == user_id ? Outcome::kOk : Outcome::kNameTaken;
  return keys.count(kUsernameNamespace) < limits::kUsernamesMax ? Outcome::kOk : Outcome::kLimitReached;
}

void settle_username(const AccountOp& op, const WriteResult& result, Accounts& accounts, Transaction& keys) {
  const auto* of_provider = std::get_if<PutProviderUserOp>(&op);
  if (const auto [user_id, name] = chosen_name(op); !name.empty()) {
    keys.put(kUsernameNamespace, {ascii_lower(name), user_id});
    accounts.set_username(result.id, std::string(name));
  } else if (std::holds_alternative<CreateUserOp>(op) || (of_provider != nullptr && result.created)) {
    derive_username(result.id, of_provider == nullptr || !of_provider->is_email_doubtful, accounts, keys);
  }
  keys.commit();
}

void name_all_users(Accounts& accounts, Transaction& keys) {
  std::vector<const User*> users = accounts.users_after("", accounts.user_count());
  std::erase_if(users, [](const User* user) { return !user->access.username.empty(); });
  std::ranges::stable_sort(users, {}, &User::create_revision);
  std::vector<std::string> ids;
  ids.reserve(users.size());
  for (const User* user : users) ids.push_back(user->id);
  for (const std::string& id : ids) derive_username(id, true, accounts, keys);
  keys.commit();
}

}  // namespace patronus
