#include "io/programs/uv/trust_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "io/protocols/tls/named_file.h"
#include "io/protocols/tls/trust.h"
#include "io/storage/file.h"

namespace patronus::uv {

std::string pem_in(const std::string& path) { return tls::read_file({"", path}, "").value_or(""); }

Result<> rewrite_file(const std::string& path, std::string_view content) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  struct stat before{};
  if (error || ::stat(real.c_str(), &before) != 0) return file_error("read", path);
  // Several nodes on one machine may share the file.
  const std::string draft = real.string() + ".new-" + std::to_string(::getpid());
  File file = TRY(File::open(draft, O_WRONLY | O_CREAT | O_TRUNC));
  Result<> done;
  const bool keeps_owner = ::geteuid() != 0 || ::fchown(file.fd(), before.st_uid, before.st_gid) == 0;
  if (!keeps_owner || ::fchmod(file.fd(), before.st_mode & ACCESSPERMS) != 0)
    done = file_error("write", draft);
  if (done.ok()) done = file.write_at(0, content);
  if (done.ok()) done = file.sync_data();
  if (done.ok()) done = rename_file(draft, real);
  if (done.ok()) return sync_directory(real.parent_path());
  (void)remove_file(draft);
  return done;
}

Result<> follow_authority_change(const std::string& authorities_path, const std::string& lists_path,
                                 const contract::AuthorityChange& change) {
  const std::string present = tls::with_authorities(pem_in(authorities_path));
  if (present.empty()) return Error::failed("can't read " + authorities_path);
  const std::string both = tls::with_authorities(present, change.authorities);
  if (both != present) TRY(rewrite_file(authorities_path, both));
  const std::string trusted =
      change.step < contract::AuthorityStep::kDrop
          ? both
          : tls::without_authorities(both, tls::without_authorities(change.retired, change.authorities));
  if (const std::string lists = pem_in(lists_path); !lists.empty()) {
    const std::string next = tls::lists_of(trusted, lists, change.revocations);
    if (next != tls::lists_of(both, lists) && !next.empty()) TRY(rewrite_file(lists_path, next));
  }
  return trusted == both ? Result<>() : rewrite_file(authorities_path, trusted);
}

Result<> follow_as_client(const std::string& authorities_path, const contract::AuthorityChange& change) {
  const std::string present = pem_in(authorities_path);
  // Once a change is done, the operator may have given the client any file.
  const bool is_done = change.step == contract::AuthorityStep::kDone;
  if (!tls::shares_authority(present, change.retired) ||
      (is_done && !tls::shares_authority(present, change.authorities)))
    return {};
  return follow_authority_change(authorities_path,
                                 std::filesystem::path(authorities_path).replace_filename("ca.crl"), change);
}

}  // namespace patronus::uv
