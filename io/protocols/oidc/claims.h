// Reads the JSON that a provider sends. What has another type than the wanted one counts as missing.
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
// Null if it is missing.
[[nodiscard]] const Claims& claim(const Claims& claims, const std::string& name);
[[nodiscard]] std::string text_claim(const Claims& claims, const std::string& name);
// A single text is a list of one.
[[nodiscard]] Texts texts_in(const Claims& value);
// Some providers send "true" or "True" as text.
[[nodiscard]] std::optional<bool> flag_claim(const Claims& claims, const std::string& name);
[[nodiscard]] bool has_text(const Texts& texts, std::string_view text);

// A provider's text for a message: short, in one line and in quotes.
[[nodiscard]] std::string cited(std::string_view text);

}  // namespace patronus::oidc
