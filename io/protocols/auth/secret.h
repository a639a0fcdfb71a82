// Compares and wipes secrets.
#pragma once

#include <string>
#include <string_view>

namespace patronus::auth {

// Whether both are equal, in a time that depends only on their lengths. Lengths are not secret: everything
// compared with this has a fixed length.
[[nodiscard]] bool equal_secret(std::string_view a, std::string_view b);

// Overwrites the string's whole buffer, also beyond its end, and empties it. (A moved-from string may still
// have its short content there.)
void wipe(std::string& secret);

}  // namespace patronus::auth
