// The rows of a state that control access or contain secrets. A restore edits a small copy of these rows, and
// then substitutes it for the snapshot's.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/state/store.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/storage/archive/sealing.h"
#include "io/storage/directory/restore_merge.h"

namespace patronus::recovery {

class AccessRows {
 public:
  AccessRows() = default;
  explicit AccessRows(const Store& store);

  Index revision() const { return base_.index; }
  const auto& members() const { return base_.configuration->members; }
  // The client namespaces that contain keys.
  const std::set<std::string, std::less<>>& namespaces() const { return namespaces_; }

  // A state that has only these rows.
  Result<Store> state() const;
  void replace_in(StateRows& rows) const;

  void put_row(const std::string& key, std::string value) { rows_[key] = std::move(value); }
  void erase_row(const std::string& key) { rows_.erase(key); }
  // Erases all rows whose key starts with `prefix`.
  void erase_rows(std::string_view prefix);
  void put_key(std::string_view ns, std::string_view key, std::string_view value);
  void erase_key(std::string_view ns, std::string_view key);
  void erase_keys(std::string_view ns, std::string_view prefix = {});

 private:
  Base base_;
  std::map<std::string, std::string, std::less<>> rows_;
  std::set<std::string, std::less<>> namespaces_;
};

// The bytes of cluster secrets.
using Secrets = std::vector<std::string>;

[[nodiscard]] std::string fingerprint_of(const std::string& secret);
[[nodiscard]] archive::KeyRing archive_keys(const Secrets& secrets);
// The result decrypts with any of `secrets`. It encrypts with the secret whose fingerprint is `active`, or
// else with the first.
[[nodiscard]] std::unique_ptr<auth::ClusterSecrets> open_secrets(const Secrets& secrets,
                                                                 const std::string& active);
// Re-encrypts all secrets in `rows` with the cluster secret whose fingerprint is `active`.
Result<> rewrap_with(AccessRows& rows, const Secrets& secrets, const std::string& active);

}  // namespace patronus::recovery
