// Certificates for joining nodes: issued by an authority below the root, for a key that never leaves the
// machine.
#include "io/programs/uv/tls_node_issuer.h"

#include <gtest/gtest.h>

#include <ctime>

#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/sign_list.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::uv::tls_node_issuer_test {
namespace {

template <typename T, typename V>
T value(V&& outcome) {
  if (!outcome.ok()) {
    ADD_FAILURE() << outcome.message();
    std::abort();
  }
  return std::move(*outcome);
}

class NodeIssuerTest : public ::testing::Test {
 protected:
  NodeIssuerTest() {
    const tls::Validity validity{now_ - 60, now_ + 4000 * kDay};
    root_ = value<tls::KeyAndCertificate>(tls::make_authority("root", validity));
    const auto root = value<tls::Authority>(tls::parse_authority(root_.key, root_.certificate));
    below_ = value<tls::KeyAndCertificate>(tls::make_authority_below(root, "for nodes", validity));
    asked_ = {below_.certificate,
              below_.key,
              value<tls::KeyAndRequest>(tls::make_signing_request()).request,
              "b",
              {"10.0.0.6", "b.example.org"},
              now_};
  }

  // OpenSSL's own result for a certificate chain that ends at the root.
  int verdict(const std::string& leaf, const std::string& between) {
    const auto chain = value<std::vector<tls::Certificate>>(tls::parse_certificates(leaf + between));
    const auto trusted = value<std::vector<tls::Certificate>>(tls::parse_certificates(root_.certificate));
    X509_STORE* store = X509_STORE_new();
    X509_STORE_add_cert(store, trusted.front().get());
    STACK_OF(X509)* untrusted = sk_X509_new_null();
    for (size_t i = 1; i < chain.size(); ++i) sk_X509_push(untrusted, chain[i].get());
    X509_STORE_CTX* context = X509_STORE_CTX_new();
    X509_STORE_CTX_init(context, store, chain.front().get(), untrusted);
    X509_verify_cert(context);
    const int error = X509_STORE_CTX_get_error(context);
    X509_STORE_CTX_free(context);
    sk_X509_free(untrusted);
    X509_STORE_free(store);
    return error;
  }

  static constexpr int64_t kDay = 24 * 60 * 60;
  int64_t now_ = std::time(nullptr);
  tls::KeyAndCertificate root_;
  tls::KeyAndCertificate below_;
  TlsNodeIssuer issuer_;
  auth::NodeIssuer::Asked asked_;
};

TEST_F(NodeIssuerTest, ACertificateProvesTheNodeToWhoeverTrustsTheRoot) {
  const auto issued = value<auth::NodeIssuer::Issued>(issuer_.issue(asked_));
  EXPECT_EQ(issued.not_after, now_ + kNodeCertificateDays * kDay);
  EXPECT_EQ(verdict(issued.certificate, below_.certificate), X509_V_OK);
  EXPECT_NE(verdict(issued.certificate, ""), X509_V_OK);
  const auto parsed = value<std::vector<tls::Certificate>>(tls::parse_certificates(issued.certificate));
  const tls::CertificateInfo info = tls::describe(parsed.front().get());
  EXPECT_EQ(info.node, "b");
  EXPECT_EQ(info.names, (std::vector<std::string>{"b", "10.0.0.6", "b.example.org"}));
  EXPECT_FALSE(info.is_authority);
}

// Otherwise a stolen key of this authority could create further authorities.
TEST_F(NodeIssuerTest, TheAuthorityForNodesSignsNoOtherAuthority) {
  const auto below = value<tls::Authority>(tls::parse_authority(below_.key, below_.certificate));
  const auto further =
      value<tls::KeyAndCertificate>(tls::make_authority_below(below, "further", {now_ - 60, now_ + kDay}));
  asked_.authority = further.certificate;
  asked_.key = further.key;
  const auto issued = value<auth::NodeIssuer::Issued>(issuer_.issue(asked_));
  EXPECT_EQ(verdict(issued.certificate, further.certificate + below_.certificate),
            X509_V_ERR_PATH_LENGTH_EXCEEDED);
}

TEST_F(NodeIssuerTest, NoCertificateOutlivesItsAuthority) {
  asked_.now = now_ + 3990 * kDay;
  EXPECT_EQ(value<auth::NodeIssuer::Issued>(issuer_.issue(asked_)).not_after, now_ + 4000 * kDay);
  asked_.now = now_ + 4001 * kDay;
  EXPECT_FALSE(issuer_.issue(asked_).ok());
}

// It has no cluster secret, so the key of its certificate is its only proof.
TEST_F(NodeIssuerTest, ALoadBalancerRenewsItsOwnCertificateOnly) {
  const auto own = value<tls::KeyAndRequest>(tls::make_signing_request());
  asked_.request = own.request;
  const std::string of_node = value<auth::NodeIssuer::Issued>(issuer_.issue(asked_)).certificate;
  asked_.node.clear();
  asked_.names = {"www.example.org", "10.0.0.5"};
  const std::string certificate = value<auth::NodeIssuer::Issued>(issuer_.issue(asked_)).certificate;
  EXPECT_EQ(verdict(certificate, below_.certificate), X509_V_OK);
  auth::NodeIssuer::Renewal renewal{below_.certificate, certificate, own.request, "", now_};
  EXPECT_EQ(value<std::vector<std::string>>(issuer_.check(renewal)), asked_.names);

  const auto refusal = [&](const auth::NodeIssuer::Renewal& given) {
    const auto outcome = issuer_.check(given);
    return !outcome.ok() ? outcome.message() : "renewed";
  };
  auth::NodeIssuer::Renewal changed = renewal;
  changed.certificate = of_node;
  EXPECT_EQ(refusal(changed), "certificate does not belong to a load balancer");
  changed = renewal;
  changed.request = value<tls::KeyAndRequest>(tls::make_signing_request()).request;
  EXPECT_EQ(refusal(changed), "certificate_request does not match the key of the certificate");
  changed = renewal;
  changed.now = now_ + 400 * kDay;
  EXPECT_EQ(refusal(changed), "certificate has expired");
  changed = renewal;
  changed.authority = root_.certificate;
  EXPECT_EQ(refusal(changed), "certificate was not issued by this cluster's node CA");

  const auto below = value<tls::Authority>(tls::parse_authority(below_.key, below_.certificate));
  const auto parsed = value<std::vector<tls::Certificate>>(tls::parse_certificates(certificate));
  const tls::ListRequest list{1, now_, now_ + kDay, {{tls::describe(parsed.front().get()).serial, now_}}};
  changed = renewal;
  changed.revocations = tls::to_pem(value<tls::Crl>(tls::sign_list(below, list)).get());
  EXPECT_EQ(refusal(changed), "certificate has been revoked");
}

TEST_F(NodeIssuerTest, RefusesWhatIsNoProofOfAKey) {
  const auto refusal = [&](std::string request) {
    asked_.request = std::move(request);
    const auto outcome = issuer_.issue(asked_);
    return !outcome.ok() ? outcome.message() : "issued";
  };
  EXPECT_EQ(refusal(""), "certificate_request is not a valid PEM certificate request (PKCS #10)");
  EXPECT_EQ(refusal(root_.certificate),
            "certificate_request is not a valid PEM certificate request (PKCS #10)");
  // Changes one bit of the signature at the end of the request.
  std::string request = value<tls::KeyAndRequest>(tls::make_signing_request()).request;
  const size_t last = request.find("\n-----END") - 6;
  request[last] = request[last] == 'A' ? 'B' : 'A';
  EXPECT_NE(refusal(request), "issued");
  asked_.names = {"not a name"};
  EXPECT_NE(
      refusal(value<tls::KeyAndRequest>(tls::make_signing_request()).request).find("not a valid host name"),
      std::string::npos);
}

}  // namespace
}  // namespace patronus::uv::tls_node_issuer_test
