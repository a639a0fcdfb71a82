// What the verbs for namespaces, groups and the cluster's settings share.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "io/base/json/value.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Changes the members of an object. Returns kOk, or an exit code after it has printed an error.
using ChangeObject = std::function<int(picojson::object& object)>;
// Reads the object at `path`, changes it, and writes it unless somebody else has meanwhile; then it begins
// again. `initial` stands for an object that doesn't exist; without it that is an error. Returns the object
// as it is afterwards, or an exit code after it has printed an error.
[[nodiscard]] std::variant<picojson::value, int> update_object(
    Cluster& cluster, const std::string& path, const ChangeObject& change,
    const std::optional<picojson::object>& initial = std::nullopt);

[[nodiscard]] std::string namespace_path(const std::string& name);

// A size as people type it, or a number of bytes; "none" gives null. Otherwise it prints an error that begins
// with `what`, and returns nullopt.
[[nodiscard]] std::optional<picojson::value> typed_size(const std::string& what, const std::string& text);
// A member that is a number of bytes, for people; `if_null` if it is null or missing.
[[nodiscard]] std::string shown_size(const picojson::value& object, const std::string& member,
                                     const std::string& if_null = "-");

}  // namespace patronus::ctl
