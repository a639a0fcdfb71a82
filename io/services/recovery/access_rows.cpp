#include "io/services/recovery/access_rows.h"

#include <algorithm>
#include <utility>

#include "core/state/kv/access_keys.h"
#include "core/state/kv/key_rows.h"
#include "io/contract/settings/config.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/services/settings/wrapped_secrets.h"

namespace patronus::recovery {
namespace {

bool is_about_access(std::string_view key) {
  switch (static_cast<RowKind>(key.front())) {
    case RowKind::kKey: {
      const SystemData* data = system_data(key_name(key).ns);
      return data != nullptr && (decides_access(data->name) || data->holds != SystemData::Holds::kNoSecrets);
    }
    case RowKind::kSigningKeys:
    case RowKind::kUser:
    case RowKind::kProtocol:
    case RowKind::kSite:
    case RowKind::kSiteAgent:
    case RowKind::kSiteInvitation:
      return true;
    default:
      return false;
  }
}

std::string row_of_key(std::string_view ns, std::string_view key) {
  std::string row;
  name_row(ns, key, row);
  return row;
}

}  // namespace

AccessRows::AccessRows(const Store& store) : base_(store.base()) {
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    if (is_about_access(key)) rows_.emplace(key, value.text());
    const std::string_view ns = is_key_row(key) ? key_name(key).ns : "_";
    if (!is_system_namespace(ns) && !namespaces_.contains(ns)) namespaces_.emplace(ns);
  });
}

Result<Store> AccessRows::state() const {
  StoreLoader loader(base_);
  for (const auto& [key, value] : rows_) TRY(loader.add(key, value));
  return std::move(loader).finish(std::nullopt);
}

void AccessRows::replace_in(StateRows& rows) const {
  std::erase_if(rows, [](const auto& row) { return is_about_access(row.first); });
  const auto own = rows.insert(rows.end(), rows_.begin(), rows_.end());
  std::inplace_merge(rows.begin(), own, rows.end());
}

void AccessRows::erase_rows(std::string_view prefix) {
  std::erase_if(rows_, [&](const auto& row) { return row.first.starts_with(prefix); });
}

void AccessRows::put_key(std::string_view ns, std::string_view key, std::string_view value) {
  const std::string name = row_of_key(ns, key);
  const auto old = rows_.find(name);
  KeyView view{.key = key, .create_revision = base_.index};
  if (old != rows_.end()) view = decode_key_row(name, old->second).value_or(view);
  view.value = value;
  view.mod_revision = base_.index;
  ++view.version;
  put_row(name, encode_key_row(view).text());
}

void AccessRows::erase_key(std::string_view ns, std::string_view key) { erase_row(row_of_key(ns, key)); }

void AccessRows::erase_keys(std::string_view ns, std::string_view prefix) {
  erase_rows(row_of_key(ns, prefix));
}

std::string fingerprint_of(const std::string& secret) {
  auth::OpensslCrypto crypto(secret);
  return auth::fingerprint_of(crypto);
}

archive::KeyRing archive_keys(const Secrets& secrets) {
  archive::KeyRing keys;
  for (const std::string& secret : secrets) {
    auth::OpensslCrypto crypto(secret);
    keys.push_back(archive::key_of(crypto));
  }
  return keys;
}

std::unique_ptr<auth::ClusterSecrets> open_secrets(const Secrets& secrets, const std::string& active) {
  std::vector<auth::ClusterSecret> all;
  for (const std::string& secret : secrets) {
    all.insert(fingerprint_of(secret) == active ? all.begin() : all.end(),
               {format_cluster_secret(secret), std::make_unique<auth::OpensslCrypto>(secret)});
  }
  return std::make_unique<auth::ClusterSecrets>(std::move(all));
}

Result<> rewrap_with(AccessRows& rows, const Secrets& secrets, const std::string& active) {
  const std::unique_ptr<auth::ClusterSecrets> opened = open_secrets(secrets, active);
  if (opened->record().active != active) return Error::denied("the cluster secret " + active + " is missing");
  const Store state = TRY(rows.state());
  for (const BatchOp& write : api::rewrapped_secrets(state, *opened)) {
    for (const BatchStep& step : write.then) rows.put_key(write.ns, step.key, step.value.view());
  }
  return {};
}

}  // namespace patronus::recovery
