// The checks of a certificate that an operator or an ACME client brings.
#include <gtest/gtest.h>
#include <openssl/core_names.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <string>
#include <variant>

#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/served.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::tls::tls_served_test {
namespace {

constexpr int64_t kNow = 1'800'000'000;
constexpr Validity kValidity{kNow - 1'000, kNow + 1'000};

class ServedChain : public ::testing::Test {
 protected:
  static Authority opened(const KeyAndCertificate& pem) { return *parse_authority(pem.key, pem.certificate); }
  std::string certificate_for(const PrivateKey& key) const {
    const Request request{"www.example.org", "", {"www.example.org"}, kValidity};
    return to_pem(issue_for(opened(issuer_), request, key.get())->get());
  }
  // The chain as it is stored, or the error.
  static std::string checked(const std::string& chain, const std::string& key, int64_t now_s = kNow) {
    const auto result = check_served(chain, key, now_s);
    return result.ok() ? result->chain : result.message();
  }
  static void expect_error(const std::string& result, const std::string& part) {
    EXPECT_NE(result.find(part), std::string::npos) << result;
  }

  const KeyAndCertificate root_ = *make_authority("root", kValidity);
  const KeyAndCertificate issuer_ = *make_authority_below(opened(root_), "issuer", kValidity);
  const PrivateKey own_ = make_key();
  const std::string key_ = key_pem(own_.get());
  const std::string leaf_ = certificate_for(own_);
  const std::string chain_ = leaf_ + issuer_.certificate;
};

TEST_F(ServedChain, FilesAsPeopleSaveThemGiveTheSameChain) {
  const auto from_windows = [](const std::string& text) {
    std::string saved = "\xEF\xBB\xBF";
    for (const char c : text) saved += c == '\n' ? std::string("\r\n") : std::string(1, c);
    return saved;
  };
  EXPECT_EQ(checked(chain_, key_), chain_);
  EXPECT_EQ(checked(from_windows(chain_), from_windows(key_)), chain_);
  EXPECT_EQ(checked(issuer_.certificate + "subject=www\n" + leaf_ + leaf_, key_), chain_);
  EXPECT_EQ(checked(key_ + chain_, chain_ + key_), chain_) << "one file with both";
  EXPECT_EQ(checked(root_.certificate + chain_, key_), chain_ + root_.certificate);
  const ServedInfo info = check_served(chain_, key_, kNow)->info;
  EXPECT_EQ(info.names, std::vector<std::string>{"www.example.org"});
  EXPECT_EQ(info.fingerprint, served_info(leaf_).value().fingerprint);
  EXPECT_NE(info.fingerprint, served_info(issuer_.certificate).value().fingerprint);
}

TEST_F(ServedChain, ANameThatIsTooLongCountsAsNone) {
  const Certificate leaf = std::move(parse_certificates(leaf_)->front());
  X509_EXTENSION_free(X509_delete_ext(leaf.get(), X509_get_ext_by_NID(leaf.get(), NID_subject_alt_name, -1)));
  const std::string name = "DNS:" + std::string(254, 'a');
  X509_EXTENSION* names = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, name.c_str());
  ASSERT_EQ(X509_add_ext(leaf.get(), names, -1), 1);
  X509_EXTENSION_free(names);
  ASSERT_GT(X509_sign(leaf.get(), own_.get(), EVP_sha256()), 0);
  expect_error(checked(to_pem(leaf.get()), key_), "no subject alternative name");
}

TEST_F(ServedChain, EachMistakeIsNamed) {
  expect_error(checked(key_, chain_), "does not contain a PEM certificate");
  expect_error(checked(chain_, chain_), "does not contain a PEM private key");
  expect_error(checked(chain_, root_.key), "does not match any certificate");
  expect_error(checked(leaf_ + root_.certificate, key_), "an unrelated certificate");
  expect_error(checked(chain_, key_, kValidity.not_after), "expired on");
  expect_error(checked(chain_, key_, kValidity.not_before - 1'000), "not valid before");
  expect_error(checked(issuer_.certificate, issuer_.key), "not valid for TLS server authentication");
  const BioHandle out(BIO_new(BIO_s_mem()));
  ASSERT_EQ(
      PEM_write_bio_PKCS8PrivateKey(out.get(), own_.get(), EVP_aes_128_cbc(), "word", 4, nullptr, nullptr),
      1);
  expect_error(checked(chain_, std::string(bio_contents(out.get()))), "passphrase");
}

TEST_F(ServedChain, AnRsaKeyNeeds2048Bits) {
  const PrivateKey strong(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{2'048}));
  const std::string certificate = certificate_for(strong);
  EXPECT_EQ(checked(certificate, key_pem(strong.get())), certificate);
  const PrivateKey weak(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{1'024}));
  expect_error(checked(certificate_for(weak), key_pem(weak.get())), "shorter than 2,048 bits");
}

// A removed load balancer is known by this name.
TEST_F(ServedChain, AKeyHasOneNameInAllItsEncodings) {
  const auto name_of = [](const PrivateKey& key) {
    return requested_key_name(make_signing_request_for(key.get())->request);
  };
  const std::string name = name_of(own_);
  EXPECT_EQ(name.size(), 64U);
  EXPECT_NE(name_of(make_key()), name);
  ASSERT_EQ(
      EVP_PKEY_set_utf8_string_param(own_.get(), OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT, "compressed"),
      1);
  EXPECT_EQ(name_of(own_), name);
  EXPECT_EQ(requested_key_name("no request"), "");
}

}  // namespace
}  // namespace patronus::tls::tls_served_test
