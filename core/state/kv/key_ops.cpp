#include "core/state/kv/key_ops.h"

namespace patronus {

using namespace limits;

std::optional<std::string> namespace_fault(std::string_view ns) {
  if (is_system_namespace(ns)) return "namespaces that begin with _ are the system's own";
  return stored_namespace_fault(ns);
}

std::optional<std::string> stored_namespace_fault(std::string_view ns) {
  if (ns.empty()) return "a namespace has at least one character";
  if (ns.size() > kNamespaceBytesMax) {
    return "a namespace has at most " + std::to_string(kNamespaceBytesMax) + " characters";
  }
  if (!is_alphanumeric(ns, "-_.")) return "a namespace is made of letters, digits, '-', '_' and '.'";
  return std::nullopt;
}

std::optional<std::string> key_fault(std::string_view key, protocol::Version version) {
  if (key.empty()) return "a key has at least one byte";
  const size_t bytes_max = key_limits(version).key_bytes;
  if (key.size() > bytes_max) return "a key has at most " + std::to_string(bytes_max) + " bytes";
  if (version < protocol::kWideKeys && has_control_character(key)) return "a key has no control characters";
  return std::nullopt;
}

std::optional<std::string> new_key_fault(std::string_view key) {
  if (key == "." || key == "..") return "a key is not '.' or '..', which no path can name";
  return key_fault(key);
}

}  // namespace patronus
