// Reads the JSON that a provider sends. A value of an unexpected type counts as missing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/base/json/value.h"
#include "io/protocols/oidc/settings.h"

namespace patronus::oidc {

using Claims = picojson::value;

// Null unless the text is a JSON object.
[[nodiscard]] Claims object_in(std::string_view text);
// Returns JSON null if the claim is missing.
[[nodiscard]] const Claims& claim(const Claims& claims, const std::string& name);
[[nodiscard]] std::string text_claim(const Claims& claims, const std::string& name);
// The strings in a JSON array. A single string counts as a list with one item.
[[nodiscard]] Texts texts_in(const Claims& value);
// Some providers send "true" or "True" as text.
[[nodiscard]] std::optional<bool> flag_claim(const Claims& claims, const std::string& name);
[[nodiscard]] bool has_text(const Texts& texts, std::string_view text);

// Quotes a provider's text for an error message, shortened to one line.
[[nodiscard]] std::string cited(std::string_view text);

}  // namespace patronus::oidc
