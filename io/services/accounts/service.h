// The dependencies and in-memory state of the account handlers.
#pragma once

#include <memory>

#include "io/node/operations/view.h"
#include "io/services/accounts/logins.h"

namespace patronus::api {

struct KnownProvider;

struct AccountService : View {
  Logins logins{gateway, crypto, settings.values()};
  std::shared_ptr<const KnownProvider> provider = {};  // null until a login needs it
  bool needs_no_password = false;                      // Config::needs_no_password
};

void add_duties(AccountService& node, Duties& duties);

}  // namespace patronus::api
