// Imports the schema helpers that the tables of operations use.
#pragma once

#include "io/contract/fields.h"

namespace patronus::api {

using contract::Field, contract::Object, contract::Schema, contract::Type;
using contract::integer, contract::list_of, contract::object, contract::one_of, contract::text;
using contract::kAnything, contract::kBoolean, contract::kBytes, contract::kInteger, contract::kNumber;
using contract::kText, contract::kTime, contract::optional, contract::or_null;

}  // namespace patronus::api
