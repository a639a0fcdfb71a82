// Uses the installed C++ library, for test_library.py: library_user calls|count ENDPOINT
#include <patronus/client.h>
#include <poll.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <iostream>
#include <optional>
#include <source_location>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using patronus::Client;
using Batch = Client::Batch;

std::string variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread changes the environment
  return value == nullptr ? "" : value;
}

void check(bool holds, std::source_location where = std::source_location::current()) {
  if (!holds) throw std::logic_error("the check in line " + std::to_string(where.line()) + " failed");
}

std::string error_of(const auto& call) {
  try {
    (void)call();
  } catch (const Client::Error& error) {
    return error.code;
  }
  return "none";
}

Client::Change next_of(Client::Watch& watch) { return watch.next(50s).value_or(Client::Change()); }

void use_keys(const Client& state) {
  const std::string bytes("\xff\0\r\n", 4);
  const std::vector<std::string> keys{"a/b c?#%", "watch", "batch", "größe", bytes, std::string(4'000, '%')};
  for (const std::string& key : keys) {
    const Client::Revision revision = state.set(key, bytes);
    check(state.get(key) == bytes && state.find(key).value_or(Client::Entry()).revision == revision);
    check(state.remove(key) && !state.remove(key) && !state.get(key));
  }
  state.set("number", -7);
  state.set("empty", "");
  check(state.get<int>("number") == -7 && state.get("empty") == "");
  check(error_of([&] { return state.get<unsigned>("number"); }) == "wrong_type");
  check(error_of([&] { return state.lock("..", 0s); }) == "invalid_argument");
  check(state.batch(Batch().if_value("empty", "").if_value("number", -7).remove("empty")).has_value());
  check(!state.batch(Batch().if_absent("number").set("never", 1)) && !state.get("never"));

  // More than one page.
  for (int first = 0; first < 1'100; first += 100) {
    Batch many;
    for (int i = first; i < first + 100; ++i) many.set("many/" + std::to_string(i), i);
    state.batch(many);
  }
  const Client::Listing listing = state.list("many/");
  check(listing.entries.size() == 1'100 && listing.entries.back().as<int>() == 999);
  state.set("many/brief", bytes, 1s);
  Client::Watch watch = state.watch("many/", listing.revision + 1);
  check(next_of(watch).value == bytes && next_of(watch).is_removal);
}

void use_locks(const Client& state) {
  {
    const Client::Lease lease = state.lease(30s);
    state.set("alive", 1, lease);
    check(lease.is_held() && state.get("alive"));
  }
  check(!state.get("alive"));

  std::optional<Client::Lock> first = state.campaign("leader", "one", 0s);
  if (!first) throw std::logic_error("nobody was elected");
  check(first->is_held() && state.get("leader") == "one" && !state.lock("leader", 0s));
  const uint64_t token = first->fencing_token();
  const Batch fenced = Batch().if_held(*first).set("work", 1);
  check(state.batch(fenced).has_value());
  auto waiting = std::async(std::launch::async, [&] { return state.campaign("leader", "two", 50s); });
  first.reset();
  const std::optional<Client::Lock> second = waiting.get();
  check(second && second->fencing_token() > token && state.get("leader") == "two" && !state.batch(fenced));
}

void use_threads(const Client& state) {
  state.set("sum", 0);
  const auto add = [&] {
    for (int done = 0; done < 10;) {
      const Client::Entry sum = state.find("sum").value_or(Client::Entry());
      if (state.batch(Batch().if_revision("sum", sum.revision).set("sum", sum.as<int>() + 1))) ++done;
    }
  };
  std::vector<std::future<void>> threads(4);
  for (auto& thread : threads) thread = std::async(std::launch::async, add);
  for (auto& thread : threads) thread.get();
  check(state.get<int>("sum") == 40);
}

void use_credentials(const Client& state, const Client::Options& options) {
  check(state.check_session(variable("SESSION")).value_or(Client::User()).role == "admin");
  check(!state.check_session("guessed") && !state.check_session(options.token));
  Client::Options other = options;
  other.name_space = "another";
  check(error_of([&] { return Client(other).watch(); }) == "forbidden");
  other = options;
  other.ca_file.clear();
  check(error_of([&] { return Client(other).get("key"); }) == "unavailable");
  other.endpoints = {"http://192.0.2.1"};
  check(error_of([&] { return Client(other); }) == "invalid_argument");
}

// Until its standard input ends. Each number is written once, and only while it has the lock.
void count(const Client& state) {
  const std::optional<Client::Lock> lock = state.lock("counter", 0s, 60s);
  if (!lock) throw std::logic_error("the lock is taken");
  pollfd input{0, POLLIN, 0};
  int number = 0;
  while (::poll(&input, 1, 5) == 0) {
    state.set("session:count", ++number);
    check(
        state.batch(Batch().if_held(*lock).if_value("session:count", number).set("session:count", number + 1))
            .has_value());
    ++number;
  }
  std::cout << number << '\n';
}

}  // namespace

int main(int argc, char** argv) try {
  check(argc == 3);
  const Client::Options options{{argv[2]}, variable("TOKEN"), "reports", "ca.crt"};
  const Client state(options);
  if (argv[1] == std::string_view("count")) {
    count(state);
    return 0;
  }
  use_keys(state);
  use_locks(state);
  use_threads(state);
  use_credentials(state, options);
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
