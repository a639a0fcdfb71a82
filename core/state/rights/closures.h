// Makes namespaces private for good (Closure). The caller commits.
#pragma once

#include <string_view>

#include "core/state/kv/transaction.h"
#include "core/state/rights/namespace_settings.h"

namespace patronus {

// For a namespace that is about to lose its settings or its application.
void keep_closed(std::string_view name, Closure closure, Transaction& keys);

// For a program's namespace. The first claim also closes settings that it has, except those of an application
// and those that say nothing but that it is public. What an administrator opens afterwards stays open.
void claim(std::string_view name, Closure closure, Transaction& keys);

}  // namespace patronus
