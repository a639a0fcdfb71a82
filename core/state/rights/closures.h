// Makes namespaces permanently private by storing a Closure (namespace_settings.h). The caller commits the
// transaction.
#pragma once

#include <string_view>

#include "core/state/kv/transaction.h"
#include "core/state/rights/namespace_settings.h"

namespace patronus {

// Keeps a namespace private that is about to lose its settings or its application.
void keep_closed(std::string_view name, Closure closure, Transaction& keys);

// Makes the namespace of an API token private. The first claim also makes its existing settings private,
// unless an application owns it or the settings are only the public defaults. If an administrator makes it
// public afterwards, later claims leave it public.
void claim(std::string_view name, Closure closure, Transaction& keys);

}  // namespace patronus
