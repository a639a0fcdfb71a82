// A Route is an API operation's path and method, with the types of its response and request bodies. Both the
// node and patronusctl use it.
#pragma once

#include <string_view>

#include "io/contract/fields.h"
#include "io/protocols/http/message.h"

namespace patronus::contract {

using http::Method;

// Stands for no body, or for one that isn't JSON.
struct Nothing {
  BODY();
};

template <typename Answer = Nothing, typename Body = Nothing>
struct Route {
  std::string_view path;  // with a {name} for each parameter
  Method method = Method::kGet;
};

}  // namespace patronus::contract
