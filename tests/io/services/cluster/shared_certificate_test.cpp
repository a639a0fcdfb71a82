// The certificate that load balancers share: who gets its key, and who renews it when.
#include "io/services/cluster/enrolment/shared_certificate.h"
#include "io/services/cluster/records/acme_options.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/io/services/cluster/balancer_case.h"

namespace patronus::api::shared_certificate_test {
namespace {

using namespace std::chrono_literals;
using test::ApiAnswer;

constexpr const char* kChain = "first www.example.org";
constexpr const char* kAcme =
    R"({"email":"me@example.org","directory":"https://acme.test/dir","agree_terms":true})";

class SharedCertificate : public test::BalancerCase {
 protected:
  void SetUp() override {
    enrol_two();
    ASSERT_EQ(set(R"({"host":"www.example.org"})").status, 200);
  }

  ApiAnswer put(const std::string& chain) {
    return ask("PUT /api/v1/cluster/balancer-certificate",
               contract::to_json(contract::ChainAndKey{chain, "key of " + chain}));
  }
  ApiAnswer acme(const std::string& body = kAcme) {
    return ask("PUT /api/v1/cluster/balancer-certificate/acme", body);
  }
  contract::AcmeTask lock(const std::string& machine) {
    const ApiAnswer response = as_agent(machine, "acme-lock");
    EXPECT_EQ(response.status, 200) << response.body;
    return contract::from_json<contract::AcmeTask>(response.body);
  }
  ApiAnswer finish(const std::string& machine, const contract::AcmeTask& task,
                   const std::string& chain = kChain) {
    return as_agent(machine, "acme-result",
                    contract::to_json(contract::AcmeResult{task.order, chain, "key of " + chain}));
  }
  void fail_once() {
    const contract::AcmeResult result{.order = lock("one").order, .error = "port 80 is closed"};
    ASSERT_EQ(as_agent("one", "acme-result", contract::to_json(result)).status, 204);
  }
  void obtain() {
    ASSERT_EQ(acme().outcome(), "200");
    ASSERT_EQ(finish("one", lock("one")).outcome(), "204");
  }
  bool is_due() { return report("two").acme_due; }
  void show(const std::string& machine, const std::string& fingerprint) {
    report(machine,
           {.haproxy_runs = true,
            .certificate = contract::CertificateView{fingerprint, "CN=Issuer", {}, {1'000}, {2'000}}});
  }
};

TEST_F(SharedCertificate, OnlyEnrolledBalancersGetTheKeyAndOnlyOverTls) {
  EXPECT_EQ(as_agent("one", "shared-certificate").outcome(), "404 no_shared_certificate");
  const ApiAnswer stored = put(kChain);
  ASSERT_EQ(stored.outcome(), "200");
  const std::string key = std::string("key of ") + kChain;
  EXPECT_EQ(report("one").shared_certificate, "first");
  EXPECT_EQ(as_agent("one", "shared-certificate").text("key"), key);
  for (const std::string& text :
       {stored.body, ask("GET /api/v1/cluster/balancers").body, ask("GET /api/v1/audit").body,
        ask("GET /api/v1/cluster/nodes/a").body,
        std::string(state().get(kJoinNamespace, kFrontCertificateKey).value().value)})
    EXPECT_EQ(text.find(key), std::string::npos);
  api_.remote.secure = false;
  EXPECT_EQ(as_agent("one", "shared-certificate").outcome(), "403 https_required");
  EXPECT_EQ(put(kChain).outcome(), "403 https_required");
}

TEST_F(SharedCertificate, ItMustBeForTheHost) {
  EXPECT_EQ(put("first other.example.org *.www.example.org").outcome(), "422 invalid_certificate");
  EXPECT_EQ(put("first *.Example.org").outcome(), "200");
  ASSERT_EQ(set(R"({"host":"www.example.com"})").status, 200);
  EXPECT_EQ(findings(), "shared_certificate_lacks_name");
  EXPECT_EQ(set(R"({"host":"10.0.0.9"})").outcome(), "409 no_host");
  EXPECT_EQ(ask("DELETE /api/v1/cluster/balancer-certificate").status, 204);
  EXPECT_EQ(report("one").shared_certificate, "");
}

TEST_F(SharedCertificate, AnOutdatedOneIsAFindingOnlyAfterAWhile) {
  ASSERT_EQ(put(kChain).status, 200);
  for (Duration waited{}; waited <= limits::kBalancerGrace + 1s; waited += 1s) {
    EXPECT_TRUE(waited > limits::kBalancerGrace || findings().empty());
    show("one", "first");
    show("two", "earlier");
    api_.pass(1s);
  }
  EXPECT_EQ(findings(), "balancer_certificate_outdated");
  EXPECT_EQ(list().items.at(0).certificate_current, true);
  show("two", "first");
  EXPECT_EQ(findings(), "");
}

TEST_F(SharedCertificate, OneBalancerAtATimeObtainsIt) {
  EXPECT_EQ(acme(R"({"email":"me@example.org","directory":"https://acme.test/dir"})").outcome(),
            "409 terms_not_agreed");
  EXPECT_EQ(as_agent("one", "acme-lock").outcome(), "409 acme_not_due");
  ASSERT_EQ(set(R"({"names":["10.0.0.9","*.example.org"]})").status, 200);
  ASSERT_EQ(acme().outcome(), "200");
  EXPECT_TRUE(is_due());
  const contract::AcmeTask task = lock("one");
  EXPECT_EQ(task.names, std::vector<std::string>{"www.example.org"}) << "HTTP-01 can't prove the others";
  EXPECT_EQ(task.account_key, "account key 1");
  EXPECT_EQ(report("two").acme_thumbprint, "thumbprint 1");
  EXPECT_FALSE(is_due());
  EXPECT_EQ(as_agent("two", "acme-lock").outcome(), "409 acme_locked");
  EXPECT_EQ(finish("two", task).outcome(), "409 acme_outdated");
  EXPECT_EQ(lock("one").order, task.order) << "it extends its lock";
  EXPECT_EQ(finish("one", task).outcome(), "204");
  EXPECT_EQ(report("two").shared_certificate, "first");
  EXPECT_EQ(as_agent("two", "acme-lock").outcome(), "409 acme_not_due");
}

TEST_F(SharedCertificate, OfTwoThatAskAtOnceOneGetsTheLock) {
  ASSERT_EQ(acme().status, 200);
  const auto begin = [&](const std::string& machine) {
    return api_.send("POST /api/v1/balancer/acme-lock", "",
                     "Authorization: Balancer " + credential_of(machine) + "\r\n");
  };
  const ConnId first = begin("one");
  const ConnId two = begin("two");
  EXPECT_EQ(api_.answer(first).outcome(), "200");
  EXPECT_EQ(api_.answer(two).outcome(), "409 acme_locked");
}

TEST_F(SharedCertificate, TheLockOfADeadBalancerExpires) {
  ASSERT_EQ(acme().status, 200);
  const contract::AcmeTask first = lock("one");
  api_.pass(limits::kAcmeLockLife + 1s);
  const contract::AcmeTask second = lock("two");
  EXPECT_EQ(finish("one", first).outcome(), "409 acme_outdated");
  EXPECT_EQ(finish("two", second).outcome(), "204");
}

TEST_F(SharedCertificate, AfterAFailureAllWaitLongerEachTimeUnlessAnOperatorAsksAgain) {
  ASSERT_EQ(acme().status, 200);
  fail_once();
  EXPECT_EQ(list().acme.value().error, "load balancer one: port 80 is closed");
  EXPECT_EQ(findings(), "acme_fails");
  EXPECT_FALSE(is_due());
  api_.pass(limits::kAcmeRetryMin + 1s);
  fail_once();
  api_.pass(limits::kAcmeRetryMin + 1s);
  EXPECT_FALSE(is_due());
  ASSERT_EQ(acme("{}").status, 200);
  EXPECT_TRUE(is_due());
  EXPECT_EQ(finish("one", lock("one"), "first other.example.org").outcome(), "422 invalid_certificate");
  EXPECT_FALSE(is_due()) << "that is a failure too";
}

TEST_F(SharedCertificate, ItIsRenewedAfterTwoThirdsOfItsTime) {
  obtain();
  const int64_t left_ms = front_certificate(state()).acme.value().renew_at_ms - list().at.unix_ms;
  EXPECT_NEAR(static_cast<double>(left_ms) / 1000, 2.0 / 3 * test::kServedSeconds, 5);
}

TEST_F(SharedCertificate, OnlyANewNameAnotherAuthorityOrAnOperatorOrdersAnotherEarly) {
  obtain();
  ASSERT_EQ(acme().status, 200);
  ASSERT_EQ(set(R"({"virtual_address":"10.0.0.100"})").status, 200);
  EXPECT_FALSE(is_due());
  ASSERT_EQ(acme(R"({"renew":true})").status, 200);
  const contract::AcmeTask task = lock("one");
  EXPECT_EQ(task.directory, "https://acme.test/dir");
  ASSERT_EQ(set(R"({"names":["wiki.example.org"]})").status, 200);
  EXPECT_EQ(finish("one", task).outcome(), "409 acme_outdated");
  EXPECT_EQ(finish("one", lock("one"), "second www.example.org wiki.example.org").outcome(), "204");
  ASSERT_EQ(acme(R"({"directory":"https://other.test/dir","agree_terms":true})").status, 200);
  EXPECT_TRUE(is_due());
  EXPECT_EQ(set(R"({"host":"","names":[]})").outcome(), "409 no_host");
  ASSERT_EQ(put(kChain).status, 200);
  EXPECT_FALSE(list().acme);
}

TEST_F(SharedCertificate, ADeadNameDoesNotBlockTheOthersAndIsTriedAgain) {
  using Names = std::vector<std::string>;
  obtain();
  ASSERT_EQ(set(R"({"names":["wiki.example.org"]})").status, 200);
  const auto finish_without_wiki = [&](const std::string& chain) {
    const contract::AcmeResult result{lock("one").order, chain, "key of " + chain, "wiki is dead"};
    return as_agent("one", "acme-result", contract::to_json(result)).outcome();
  };
  EXPECT_EQ(lock("one").kept_names, Names{});
  EXPECT_EQ(finish_without_wiki("second www.example.org"), "204");
  EXPECT_EQ(report("two").shared_certificate, "second");
  EXPECT_EQ(findings(), "acme_fails");
  EXPECT_FALSE(is_due());
  api_.pass(limits::kAcmeRetryMin + 1s);
  EXPECT_EQ(lock("one").needed_names, Names{"wiki.example.org"});
  EXPECT_EQ(finish_without_wiki("third wiki.example.org"), "422 invalid_certificate") << "the host must stay";
  ASSERT_EQ(set(R"({"names":[]})").status, 200);
  EXPECT_EQ(list().acme.value().error, "");
  EXPECT_FALSE(is_due());
}

TEST_F(SharedCertificate, ARenewalGivesUpANameOnlyAfterSeveralFailures) {
  obtain();
  FrontCertificate shared = front_certificate(state());
  shared.acme.value().renew_at_ms = 1;
  for (const uint32_t failures :
       {limits::kAcmeFailuresBeforeOmitting - 1, limits::kAcmeFailuresBeforeOmitting}) {
    shared.acme.value().failures = failures;
    JoinChange change(state());
    change.put(kFrontCertificateKey, serialized(shared));
    api_.node.write(change.batch());
    EXPECT_EQ(lock("one").kept_names.empty(), failures == limits::kAcmeFailuresBeforeOmitting);
  }
}

TEST_F(SharedCertificate, OnlyTheLockHolderGetsTheDnsCredentialsAndTheBinding) {
  obtain();
  const std::string options =
      R"({"dns_provider":" PDNS","dns_settings":["PDNS_API_KEY=hidden"],"dns_resolvers":["10.0.0.53"],)"
      R"("eab_kid":"kid","eab_key":"aGlkZGVu+/8="})";
  const ApiAnswer stored = acme(options);
  ASSERT_EQ(stored.outcome(), "200");
  EXPECT_EQ(report("one").acme_thumbprint, "") << "port 80 isn't needed";
  const contract::AcmeTask task = lock("one");
  EXPECT_EQ(task.dns_provider, "pdns");
  EXPECT_EQ(task.dns_settings, std::vector<std::string>{"PDNS_API_KEY=hidden"});
  EXPECT_EQ(task.dns_resolvers, std::vector<std::string>{"10.0.0.53:53"});
  EXPECT_EQ(task.eab_key, "aGlkZGVu-_8");
  for (const std::string& text : {stored.body, ask("GET /api/v1/audit").body,
                                  std::string(state().get(kJoinNamespace, kAcmeOptionsKey).value().value)})
    EXPECT_EQ(text.find("hidden"), std::string::npos);
  ASSERT_EQ(finish("one", task).status, 204);
  ASSERT_EQ(acme(options).status, 200);
  EXPECT_FALSE(is_due()) << "the same options order nothing";
  ASSERT_EQ(acme(R"({"directory":"https://other.test/dir","agree_terms":true})").status, 200);
  EXPECT_EQ(lock("one").eab_kid, "");
  EXPECT_EQ(lock("one").dns_provider, "pdns");
  ASSERT_EQ(put(kChain).status, 200);
  EXPECT_FALSE(state().get(kJoinNamespace, kAcmeOptionsKey));
}

TEST_F(SharedCertificate, ARemovalReplacesTheKeysThatTheMachineKnew) {
  obtain();
  ASSERT_EQ(ask("DELETE /api/v1/cluster/balancers/one").status, 204);
  EXPECT_EQ(report("two").acme_thumbprint, "thumbprint 2");
  EXPECT_EQ(lock("two").account_key, "account key 2");
}

TEST_F(SharedCertificate, FieldsThatAProgramCouldMisreadAreRefused) {
  for (const char* body :
       {R"({"email":"--run@x"})", R"({"email":"a b@example.org"})", R"({"email":"nobody"})",
        R"({"directory":"http://acme.test/dir"})", R"({"directory":"https://a/$x"})", R"({"ca":"text"})",
        R"({"dns_provider":"exec"})", R"({"dns_provider":"--run"})", R"({"dns_settings":["A=1"]})",
        R"({"dns_provider":"pdns","dns_settings":["no name"]})",
        R"({"dns_provider":"pdns","dns_resolvers":["a,b"]})", R"({"eab_kid":"kid"})",
        R"({"eab_kid":"kid","eab_key":"not a key"})"})
    EXPECT_EQ(acme(body).outcome(), "422 invalid_fields") << body;
}

TEST_F(SharedCertificate, KeysAndCredentialsOutliveTheClusterSecret) {
  obtain();
  ASSERT_EQ(acme(R"({"eab_kid":"kid","eab_key":"AAAA"})").status, 200);
  api_.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), state());
  const std::string invitation = invite();
  ASSERT_EQ(
      ask("POST /api/v1/cluster/secret/switch", R"({"to":")" + api_.crypto.fingerprints().back() + "\"}")
          .outcome(),
      "200");
  EXPECT_EQ(enrol(enrolment("three", 3), invitation).outcome(), "200");
  api_.node.write(rewrapped_shared_certificate(state(), api_.crypto).value());
  EXPECT_FALSE(rewrapped_shared_certificate(state(), api_.crypto));
  api_.node.write(rewrapped_acme_options(state(), api_.crypto).value());
  ASSERT_EQ(acme(R"({"renew":true})").status, 200);
  api_.crypto.replace(sim::sim_secrets({"next"}, 3), state());
  const std::string agent = "Authorization: Balancer " + credential_of("one") + "\r\n";
  EXPECT_EQ(api_.ask("POST /api/v1/balancer/shared-certificate", "", agent).text("key"),
            std::string("key of ") + kChain);
  EXPECT_EQ(api_.ask("POST /api/v1/balancer/acme-lock", "", agent).text("account_key"), "account key 1");
}

}  // namespace
}  // namespace patronus::api::shared_certificate_test
