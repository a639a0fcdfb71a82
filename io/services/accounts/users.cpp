// Users, for administrators.
#include <algorithm>
#include <utility>

#include "core/base/ceiling.h"
#include "io/node/operations/body.h"
#include "io/node/operations/conditions.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

// The log protects the last administrator by itself, unless it counts one who has no password.
std::optional<Problem> refuse_unseen_last_admin(const StateView& store, const User& user) {
  if (user.role != UserRole::kAdmin) return std::nullopt;
  const Accounts& accounts = store.accounts();
  store.meter().add(accounts.user_count() * limits::kLookedKeyWork);
  const bool is_one_unfit = std::ranges::any_of(
      accounts.users_after("", accounts.user_count()),
      [](const User* one) { return one->role == UserRole::kAdmin && !has_password(*one); });
  return is_one_unfit ? refuse_last_admin(accounts, user) : std::nullopt;
}

const Object kUsers{"", {{"items", list_of(kUser)}, {"cursor", or_null(kText)}}};

Step list_users(AccountService& node, Call& call, Now) {
  Problem problem;
  const std::optional<PageWanted> page = page_wanted(call.request, problem);
  if (!page) return problem;
  const size_t most = std::min(page->limit, CEILING(kUsersPage, limits::kListItemsMax));
  std::vector<const User*> users = node.state.accounts().users_after(page->after, most + 1);
  const bool more = users.size() > most;
  if (more) users.pop_back();
  return users_response(users, more, node.state.registry());
}

struct NewUserBody {
  std::string email;
  std::string name;
  UserRole role = UserRole::kViewer;
  std::string password;
};
const Object kNewUser{"", {{"email", kText}, {"name", kText}, {"role", kRole}, {"password", kText}}};

Step create_user(AccountService& node, Call& call, Now) {
  std::variant<NewUserBody, Problem> read = read_body<NewUserBody>(
      call.request, limits::kAccountBodyBytesMax, [&](json::Fields& in, NewUserBody& body) {
        body.email = required_email(in, node.state.accounts());
        body.name = required_name(in);
        body.role = role_in(in, in.required_string("role", {.bytes_min = 1, .bytes_max = 16}));
        body.password = new_password(in, "password", {body.email, body.name});
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  auto& user = std::get<NewUserBody>(read);
  CreateUserOp op{
      auth::new_id(node.crypto), std::move(user.email), std::move(user.name), user.role, {}, false};
  const auto created = [&node](const WriteResult& result, Now) { return user_result(node, 201, result); };
  return hash_password(
      std::move(user.password), node.client_of(call.request, call.remote).limit_key,
      [op = std::move(op), by = std::get<AccountWriter>(writer), created](std::string&& stored, Now) mutable {
        op.password = std::move(stored);
        return by.write(std::move(op), UserRole::kAdmin, created);
      });
}

Step get_user(AccountService& node, Call& call, Now) {
  const User* user = node.state.accounts().user(call.request.segments[3]);
  return user == nullptr ? Step(no_such_user()) : user_response(200, *user, node.state.registry());
}

struct UserChangesBody {
  std::optional<std::string> email;
  std::optional<std::string> name;
  std::optional<UserRole> role;
  std::optional<bool> disabled;
  std::optional<std::string> password;
};
const Object kUserChanges{"",
                          {{"email", optional(kText)},
                           {"name", optional(kText)},
                           {"role", optional(kRole)},
                           {"disabled", optional(kBoolean)},
                           {"password", optional(kText)}}};

std::variant<UserChangesBody, Problem> read_user_changes(const http::Request& request, const User& user,
                                                         const Accounts& accounts) {
  return read_body<UserChangesBody>(
      request, limits::kAccountBodyBytesMax, [&](json::Fields& in, UserChangesBody& body) {
        body.email = in.optional_string("email", {.bytes_min = 1, .bytes_max = limits::kEmailBytesMax});
        if (body.email) {
          body.email = email_to_store(accounts, *body.email);
          check_email(in, *body.email);
        }
        body.name = in.optional_string("name", {.bytes_min = 1, .bytes_max = limits::kUserNameBytesMax});
        if (const auto role = in.optional_string("role", {.bytes_min = 1, .bytes_max = 16}))
          body.role = role_in(in, *role);
        body.disabled = in.optional_bool("disabled");
        if (in.has("password")) {
          const auth::PasswordOwner owner{body.email ? *body.email : user.email,
                                          body.name ? *body.name : user.name};
          body.password = new_password(in, "password", owner);
        }
      });
}

Step change_user(AccountService& node, Call& call, Now) {
  const std::string& id = call.request.segments[3];
  const User* user = node.state.accounts().user(id);
  if (user == nullptr) return no_such_user();
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  std::variant<UserChangesBody, Problem> read = read_user_changes(call.request, *user, node.state.accounts());
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& changes = std::get<UserChangesBody>(read);
  if (auto refusal = changes.password ? refuse_provider_user(*user) : std::nullopt)
    return std::move(*refusal);
  if (changes.disabled == true || changes.role.value_or(UserRole::kAdmin) != UserRole::kAdmin) {
    if (auto last = refuse_unseen_last_admin(node.state, *user)) return std::move(*last);
  }
  UpdateUserOp op{id,           std::move(changes.email), std::move(changes.name),
                  changes.role, changes.disabled,         std::nullopt,
                  expected};
  const auto changed = [&node](const WriteResult& result, Now) { return user_result(node, 200, result); };
  const auto& by = std::get<AccountWriter>(writer);
  if (!changes.password) return by.write(std::move(op), UserRole::kAdmin, changed);
  return hash_password(std::move(*changes.password), node.client_of(call.request, call.remote).limit_key,
                       [op = std::move(op), by, changed](std::string&& stored, Now) mutable {
                         op.password = std::move(stored);
                         return by.write(std::move(op), UserRole::kAdmin, changed);
                       });
}

Step delete_user(AccountService& node, Call& call, Now) {
  const std::string& id = call.request.segments[3];
  // A repeated deletion with the same key gets its first answer, which the log knows.
  const bool may_be_done = call.request.header("idempotency-key") != nullptr;
  const User* user = node.state.accounts().user(id);
  if (user == nullptr && !may_be_done) return no_such_user();
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  if (user != nullptr) {
    if (auto last = refuse_unseen_last_admin(node.state, *user)) return std::move(*last);
  }
  return std::get<AccountWriter>(writer).write(
      DeleteUserOp{id, expected}, UserRole::kAdmin, [](const WriteResult& result, Now) -> Step {
        return result.outcome == Outcome::kOk ? Step(no_content()) : account_problem(result);
      });
}

Step rotate_keys(AccountService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  return std::get<AccountWriter>(writer).write(
      node.logins.next_key(), UserRole::kAdmin, [](const WriteResult& result, Now) -> Step {
        return result.outcome == Outcome::kOk ? Step(no_content()) : account_problem(result);
      });
}

const Operation kUserOperations[] = {
    {.path = "/api/v1/users",
     .id = "users",
     .summary = "All users",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kLimit, kCursor},
     .results = {{200, "A page.", object(kUsers)}},
     .handler = list_users},
    {.method = http::Method::kPost,
     .path = "/api/v1/users",
     .id = "createUser",
     .summary = "Creates a user",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIdempotencyKey},
     .body = {object(kNewUser)},
     .results = {{201, "Created.", object(kUser)}},
     .errors = {409},
     .handler = create_user},
    {.path = "/api/v1/users/{id}",
     .id = "user",
     .summary = "A user",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The user.", object(kUser), "application/json", {kEtag}}},
     .errors = {404},
     .handler = get_user},
    {.method = http::Method::kPut,
     .path = "/api/v1/users/{id}",
     .id = "changeUser",
     .summary = "Changes a user; missing fields stay as they are",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kUserChanges)},
     .results = {{200, "The user.", object(kUser), "application/json", {kEtag}}},
     .errors = {404, 409},
     .handler = change_user},
    {.method = http::Method::kDelete,
     .path = "/api/v1/users/{id}",
     .id = "deleteUser",
     .summary = "Deletes a user",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409},
     .handler = delete_user},
    {.method = http::Method::kPost,
     .path = "/api/v1/keys/rotate",
     .id = "rotateKeys",
     .summary = "Signs access tokens with a new key; valid tokens stay valid",
     .need = Need::kAdmin,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{204, "Done."}},
     .handler = rotate_keys},
};

}  // namespace

std::span<const Operation> user_operations() { return kUserOperations; }

}  // namespace patronus::api
