#include "io/storage/archive/objects.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/storage/archive/azure_objects.h"
#include "io/storage/archive/file_objects.h"
#include "io/storage/archive/s3_credentials.h"

namespace patronus::backup {

std::unique_ptr<Objects> open_objects(const Target& target, const Access& access) {
  if (target.kind == TargetKind::kFile) return open_file_objects(target.path, access);
  Access with_keys = access;
  Credentials& keys = with_keys.credentials;
  if (keys.key.empty() && keys.secret.empty()) keys = own_credentials(target);
  if (target.kind == TargetKind::kS3) return open_s3_objects(target, with_keys);
  if (keys.key.empty() && keys.secret.empty()) keys = credentials_in_environment(target.kind);
  if (target.kind == TargetKind::kAzure) return open_azure_objects(target, with_keys);
  return keys.key.empty() && keys.secret.empty() ? nullptr : open_s3_objects(target, with_keys);
}

Credentials credentials_in_environment(TargetKind kind) {
  if (kind == TargetKind::kFile) return {};
  if (kind == TargetKind::kAzure) return {"", trimmed_variable("LITESTREAM_AZURE_ACCOUNT_KEY")};
  const S3Credentials found = kind == TargetKind::kS3
                                  ? s3_keys_in_environment()
                                  : S3Credentials{trimmed_variable("PATRONUS_GCS_ACCESS_KEY_ID"),
                                                  trimmed_variable("PATRONUS_GCS_SECRET_ACCESS_KEY"), ""};
  if (found.key.empty() || found.secret.empty() || !found.token.empty()) return {};
  return {found.key, found.secret};
}

std::string variable_of(const Target& target) {
  std::string name = ascii_upper(target.name);
  std::ranges::replace(name, '-', '_');
  return "PATRONUS_BACKUP_" + name + "_";
}

Credentials own_credentials(const Target& target) {
  if (target.kind == TargetKind::kFile) return {};
  return {trimmed_variable((variable_of(target) + "ACCESS_KEY_ID").c_str()),
          trimmed_variable((variable_of(target) + "SECRET_ACCESS_KEY").c_str())};
}

}  // namespace patronus::backup
