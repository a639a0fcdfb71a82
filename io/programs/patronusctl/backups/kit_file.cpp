#include "io/programs/patronusctl/backups/kit_file.h"

#include <optional>
#include <utility>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/environment.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

// An attacker who gets the file can guess passphrases offline, without a rate limit.
constexpr size_t kKitPassphraseBytesMin = 12;

std::string ask_for_passphrase(const std::string& prompt, const std::string& alternative = "") {
  if (std::string passphrase = variable_or_empty("PATRONUS_KIT_PASSPHRASE"); !passphrase.empty())
    return passphrase;
  std::optional<std::string> typed = read_at_terminal(prompt);
  if (!typed)
    throw Stop{
        kUsage,
        "cannot prompt for the recovery kit passphrase without a terminal; set PATRONUS_KIT_PASSPHRASE" +
            alternative};
  return std::move(*typed);
}

}  // namespace

recovery::Kit read_kit(const std::string& path, std::string* passphrase) {
  const std::string text = or_stop(read_input(path, recovery::kKitBytesMax), "", kUsage);
  std::string typed;
  Result<recovery::Kit> kit =
      recovery::parse_kit(text, [&] { return typed = ask_for_passphrase("passphrase for " + path); });
  if (passphrase != nullptr) *passphrase = typed;
  return or_stop(std::move(kit), "'" + path + "' ");
}

std::string read_new_passphrase() {
  std::string first = ask_for_passphrase("new passphrase for the recovery kit", ", or add --no-passphrase");
  if (trimmed(first).size() < kKitPassphraseBytesMin)
    throw Stop{kUsage, "the passphrase must be at least " + std::to_string(kKitPassphraseBytesMin) +
                           " characters; no kit was written"};
  if (first != ask_for_passphrase("confirm passphrase"))
    throw Stop{kUsage, "the passphrases do not match; no kit was written"};
  return first;
}

void write_kit(const std::string& path, const recovery::Kit& kit, const std::string& passphrase) {
  const std::string text = or_stop(recovery::kit_text(kit, passphrase), "the recovery kit ");
  (void)or_stop(recovery::parse_kit(text, [&] { return passphrase; }), "the new recovery kit ");
  or_stop(write_file(path, text, kPrivate, IfThere::kReplace));
}

}  // namespace patronus::ctl
