// A certificate authority for one test, and the certificates that it issues.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/tls/context.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/session.h"
#include "io/protocols/tls/sign_list.h"

namespace patronus::tls {

constexpr int64_t kDay = int64_t{24} * 60 * 60;

// Equal arguments give equal times, also if a second ends between the calls.
inline Validity days(int64_t from, int64_t to) {
  static const int64_t now = std::time(nullptr);
  return {now + from * kDay, now + to * kDay};
}

inline KeyAndCertificate good(Result<KeyAndCertificate> made) {
  EXPECT_TRUE(made.ok()) << made.message();
  return std::move(*made);
}

class TestAuthority {
 public:
  explicit TestAuthority(const std::string& name = "Test CA", Validity validity = days(-1, 10))
      : pem_(good(make_authority(name, validity))) {}

  KeyAndCertificate issue(Request request) const {
    auto authority = parse_authority(pem_.key, pem_.certificate);
    return good(tls::issue(*authority, request));
  }
  KeyAndCertificate node(const NodeId& id, Validity validity = days(-1, 10)) const {
    return issue({id, id, {"localhost"}, validity});
  }
  // A certificate revocation list in PEM form.
  std::string list(const ListRequest& request) const {
    auto authority = parse_authority(pem_.key, pem_.certificate);
    auto made = sign_list(*authority, request);
    EXPECT_TRUE(made.ok()) << made.message();
    return to_pem(made->get());
  }
  const KeyAndCertificate& pem() const { return pem_; }
  const std::string& certificate() const { return pem_.certificate; }

 private:
  KeyAndCertificate pem_;
};

inline std::string serial_of(const KeyAndCertificate& pem) {
  return describe(parse_certificates(pem.certificate)->front().get()).serial;
}

// The revocation lists as a node uses them.
inline std::shared_ptr<const RevocationLists> lists(const std::string& pem, const std::string& authorities) {
  auto made = RevocationLists::make(*parse_lists(pem), *parse_certificates(authorities));
  EXPECT_TRUE(made.ok()) << made.message();
  return *made;
}

inline Credentials credentials(const KeyAndCertificate& own, const std::string& authority = "") {
  Credentials result;
  result.chain = *parse_certificates(own.certificate);
  result.key = *parse_private_key(own.key);
  if (!authority.empty()) {
    result.authorities = *parse_certificates(authority);
  }
  return result;
}

inline std::shared_ptr<const Context> context(Role role, const KeyAndCertificate& own,
                                              const std::string& authority = "") {
  auto made = Context::make(role, credentials(own, authority));
  EXPECT_TRUE(made.ok()) << made.message();
  return *made;
}

// A temporary directory that is removed with this object.
class Directory {
 public:
  Directory() {
    std::string pattern = ::testing::TempDir() + "patronus-tls-XXXXXX";
    path_ = ::mkdtemp(pattern.data());
  }
  ~Directory() { std::filesystem::remove_all(path_); }
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  std::string file(const std::string& name) const { return path_ + "/" + name; }
  // Replaces the file by another one with the same name, as operators' tools do.
  void put(const std::string& name, const std::string& content) const {
    std::ofstream(file(name + ".new"), std::ios::binary) << content;
    std::filesystem::rename(file(name + ".new"), file(name));
  }

 private:
  std::string path_;
};

}  // namespace patronus::tls
