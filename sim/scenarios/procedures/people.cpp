#include "sim/scenarios/procedures/people.h"

#include <algorithm>
#include <utility>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

HttpAnswer PeopleTrials::judged(HttpAnswer answer) {
  const auto first = std::find_if(nodes_.begin(), nodes_.end(), [](const Host* one) {
    return one->is_up() && one->node().raft().is_leader();
  });
  const Term term = first == nodes_.end() ? Term{} : (*first)->node().raft().term();
  const bool is_refused = answer.status == 503 || answer.status == 504;
  if (is_refused && term != term_) throw GiveUp{};
  if (term) term_ = term;
  return answer;
}

HttpAnswer PeopleTrials::request(const Question& question) { return judged(ask(question)); }

std::vector<HttpAnswer> PeopleTrials::request_all(const std::vector<Question>& questions) {
  std::vector<HttpAnswer> answers;
  for (size_t from = 0; from < questions.size(); from += kExaminerHands) {
    const size_t to = std::min<size_t>(from + kExaminerHands, questions.size());
    const std::vector<Question> some(questions.begin() + static_cast<std::ptrdiff_t>(from),
                                     questions.begin() + static_cast<std::ptrdiff_t>(to));
    for (HttpAnswer& answer : ask_all(some)) answers.push_back(judged(std::move(answer)));
  }
  return answers;
}

std::vector<HttpAnswer> PeopleTrials::request_everywhere(const Question& question) {
  std::vector<Question> questions(nodes_.size(), question);
  for (size_t i = 0; i < nodes_.size(); ++i) questions[i].node = nodes_[i]->id();
  return request_all(questions);
}

picojson::value PeopleTrials::read(const HttpAnswer& answer) const {
  auto parsed = json::parse(answer.body);
  if (const auto* error = parsed.if_error())
    fail("an answer is no JSON, because " + error->reason + ": " + answer.body);
  return *std::move(parsed);
}

Visit PeopleTrials::visit(HostId node, const User& user) {
  std::string body;
  json::Writer(body).begin_object().field("email", user.email).field("password", user.password).finish();
  const HttpAnswer answer = request({node, "POST", "/api/v1/auth/login", "", body, ""});
  expect(answer, 200, "a login of " + user.email);
  return {json::text_of(read(answer), "access_token")};
}

void PeopleTrials::delete_user(const std::string& id) {
  expect(request({any(), "DELETE", "/api/v1/users/" + id, admin_.token, "", ""}), 204, "deleting a user");
}

int64_t PeopleTrials::lease_ms() const {
  const Host* first = leader();
  return first->node().cluster_stamp(first->clock()).lease_ms;
}

}  // namespace patronus::sim
