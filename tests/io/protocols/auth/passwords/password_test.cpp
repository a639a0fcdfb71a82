// Stored passwords: the reference implementation's test vectors, malformed stored forms, and the rules for
// new passwords.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <argon2.h>

#include <string>
#include <tuple>
#include <vector>

#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/passwords/password.h"
#include "io/protocols/auth/passwords/password_rule.h"

namespace patronus::auth::password_test {
namespace {

constexpr auto kDone = PasswordOutcome::kDone;
constexpr auto kDiffers = PasswordOutcome::kDiffers;

// From the reference implementation's tests (phc-winner-argon2, src/test.c).
TEST(Password, VerifiesTheReferencesVectors) {
  const struct {
    const char* password;
    const char* stored;
  } vectors[] = {
      {"password", "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc"},
      {"password", "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4"},
      {"password", "$argon2id$v=19$m=256,t=2,p=2$c29tZXNhbHQ$bQk8UB/VmZZF4Oo79iDXuL5/0ttZwg2f/5U52iv1cDc"},
      {"password", "$argon2id$v=19$m=65536,t=1,p=1$c29tZXNhbHQ$9qWtwbpyPd3vm1rB1GThgPzZ3/ydHL92zKL+15XZypg"},
      {"differentpassword",
       "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHQ$C4TWUs9rDEvq7w3+J4umqA32aWKB1+DSiRuBfYxFj94"},
      {"password", "$argon2id$v=19$m=65536,t=2,p=1$ZGlmZnNhbHQ$vfMrBczELrFdWP0ZsfhWsRPaHppYdP3MVEMIVlqoFBw"},
  };
  for (const auto& vector : vectors) {
    EXPECT_EQ(verify_password(vector.password, vector.stored), kDone) << vector.stored;
    EXPECT_EQ(verify_password("passwore", vector.stored), kDiffers) << vector.stored;
  }
}

TEST(Password, IsStoredWithTodaysCostAndAFreshSalt) {
  const std::string stored = hash_password("correct horse battery").value();
  EXPECT_TRUE(stored.starts_with("$argon2id$v=19$m=19456,t=2,p=1$")) << stored;
  const StoredPassword parsed = parse_stored_password(stored).value();
  EXPECT_EQ(parsed.salt.size(), 16U);
  EXPECT_EQ(parsed.tag.size(), 32U);
  EXPECT_NE(hash_password("correct horse battery"), stored);
  EXPECT_EQ(verify_password("correct horse battery", stored), kDone);
  EXPECT_EQ(argon2id_verify(stored.c_str(), "correct horse battery", 21), ARGON2_OK)
      << "other programs agree";
  for (const char* wrong : {"", "correct horse batter", "correct horse battery ", "Correct horse battery"}) {
    EXPECT_EQ(verify_password(wrong, stored), kDiffers) << wrong;
  }
}

TEST(Password, IsHashedAsGiven) {
  const std::string composed = "caf\xc3\xa9 caf\xc3\xa9 caf\xc3\xa9";
  const std::string decomposed = "cafe\xcc\x81 cafe\xcc\x81 cafe\xcc\x81";
  EXPECT_EQ(verify_password(decomposed, hash_password(composed).value()), kDiffers);
}

TEST(Password, TooLongIsNeitherHashedNorEverRight) {
  const std::string longest(limits::kPasswordBytesMax, 'p');
  const std::string stored = hash_password(longest).value();
  EXPECT_EQ(verify_password(longest, stored), kDone);
  EXPECT_EQ(verify_password(longest + "p", stored), kDiffers);
  EXPECT_EQ(hash_password(longest + "p"), std::nullopt);
  // The hash that is checked instead must not match either.
  const std::string stored_empty = hash_password("").value();
  EXPECT_EQ(verify_password(longest + "p", stored_empty), kDiffers);
}

TEST(Password, NoneFitsTheDummy) {
  EXPECT_TRUE(parse_stored_password(dummy_hash()));
  EXPECT_EQ(parse_stored_password(dummy_hash())->cost, PasswordCost{});
  for (const char* guess : {"", "password", "correct horse battery"}) {
    EXPECT_EQ(verify_password(guess, dummy_hash()), kDiffers);
  }
}

constexpr const char* kSalt = "c29tZXNhbHQ";
constexpr const char* kTag = "nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4";

std::string stored_with(const std::string& parameters, const std::string& salt = kSalt,
                        const std::string& tag = kTag) {
  return "$argon2id$v=19$" + parameters + "$" + salt + "$" + tag;
}

TEST(StoredPassword, MayNotAskForMoreThanTheLimits) {
  ASSERT_TRUE(parse_stored_password(stored_with("m=65536,t=10,p=4")));
  ASSERT_TRUE(parse_stored_password(stored_with("m=32,t=1,p=4")));
  for (const char* parameters :
       {"m=65537,t=2,p=1", "m=4194304,t=2,p=1", "m=4294967295,t=2,p=1", "m=4294967552,t=2,p=1",
        "m=99999999999999999999,t=2,p=1", "m=256,t=11,p=1", "m=256,t=4294967295,p=1", "m=256,t=2,p=5",
        "m=256,t=2,p=16777215", "m=7,t=2,p=1", "m=31,t=2,p=4", "m=0,t=2,p=1", "m=256,t=0,p=1",
        "m=256,t=2,p=0", "m=-1,t=2,p=1", "m=256,t=-2,p=1"}) {
    EXPECT_FALSE(parse_stored_password(stored_with(parameters))) << parameters;
    EXPECT_EQ(verify_password("password", stored_with(parameters)), kDiffers) << parameters;
  }
}

TEST(StoredPassword, HasASaltAndATagOfLimitedSizes) {
  for (const auto& [salt, tag, is_valid] : {std::tuple{8U, 16U, true},
                                            {7U, 16U, false},
                                            {8U, 15U, false},
                                            {64U, 64U, true},
                                            {65U, 64U, false},
                                            {64U, 65U, false}}) {
    const std::string text = stored_text({{1'024, 1, 1}, std::string(salt, '\x91'), std::string(tag, 't')});
    EXPECT_EQ(parse_stored_password(text).has_value(), is_valid) << text;
  }
}

TEST(StoredPassword, HasOneSpelling) {
  const std::string good = stored_with("m=256,t=2,p=1");
  ASSERT_TRUE(parse_stored_password(good));
  const std::string long_salt(88, 'A');
  const std::vector<std::string> refused = {
      "",
      "$",
      "$argon2id$",
      "password",
      " " + good,
      good + " ",
      good + "$",
      good + "=",
      good.substr(1),
      "$argon2i$v=19$m=256,t=2,p=1$c29tZXNhbHQ$" + std::string(kTag),
      "$argon2d$v=19$m=256,t=2,p=1$c29tZXNhbHQ$" + std::string(kTag),
      "$argon2id$v=16$m=256,t=2,p=1$c29tZXNhbHQ$" + std::string(kTag),
      "$argon2id$m=256,t=2,p=1$c29tZXNhbHQ$" + std::string(kTag),
      stored_with("m=0256,t=2,p=1"),
      stored_with("m=+256,t=2,p=1"),
      stored_with("m= 256,t=2,p=1"),
      stored_with("t=2,m=256,p=1"),
      stored_with("m=256,t=2"),
      stored_with("m=256,t=2,p=1,data=AAAA"),
      stored_with("m=256,t=2,p=1", ""),
      stored_with("m=256,t=2,p=1", "c29tZXNhbA"),
      stored_with("m=256,t=2,p=1", "c29tZXNhbHR"),
      stored_with("m=256,t=2,p=1", "c29tZXNhbHQ="),
      stored_with("m=256,t=2,p=1", long_salt),
      stored_with("m=256,t=2,p=1", kSalt, ""),
      stored_with("m=256,t=2,p=1", kSalt, "AAAA"),
      stored_with("m=256,t=2,p=1", kSalt, std::string(88, 'A')),
      stored_with("m=256,t=2,p=1", kSalt, std::string(100'000, 'A')),
      stored_with("m=256,t=2,p=1", kSalt, "nf65EOgLrQMR_uIPnA4rEsF5h7TKyQwu9U1bMCHGi_4"),
  };
  for (const std::string& text : refused) EXPECT_FALSE(parse_stored_password(text)) << text;
  EXPECT_EQ(verify_password("password", refused.back()), kDiffers);
}

// A stored form with random changes is refused, or read exactly as written.
RC_GTEST_PROP(StoredPasswordProperty, IsReadExactly, ()) {
  std::string text = stored_with("m=256,t=2,p=1");
  const int edits = *rc::gen::inRange(1, 4);
  for (int i = 0; i < edits; ++i) {
    const auto at = *rc::gen::inRange<size_t>(0, text.size());
    const char c = *rc::gen::elementOf(std::string("$,=0129mtpvAZaz+/-_ \n"));
    switch (*rc::gen::inRange(0, 3)) {
      case 0:
        text[at] = c;
        break;
      case 1:
        text.insert(at, 1, c);
        break;
      default:
        text.erase(at, 1);
    }
  }
  const auto parsed = parse_stored_password(text);
  if (!parsed) return;
  RC_ASSERT(stored_text(*parsed) == text);
  RC_ASSERT(parsed->cost.memory_kib <= limits::kPasswordMemoryKiBMax);
  RC_ASSERT(parsed->cost.passes <= limits::kPasswordPassesMax);
  RC_ASSERT(parsed->cost.lanes <= limits::kPasswordLanesMax);
}

constexpr PasswordOwner kOwner{"somebody@example.org", "Ada Lovelace"};

TEST(PasswordRule, SaysWhatWouldDo) {
  for (const std::string& good :
       {std::string("correct horse battery"), std::string("sad deer fog"), std::string("kT8#mq2Lw!zP"),
        std::string("739164820517"), std::string("корова пляшет"), std::string("a password for tests alone"),
        std::string("ada counts sheep"), std::string("somebody ate my lunch")}) {
    EXPECT_EQ(password_fault(good, kOwner), std::nullopt) << good;
  }
  EXPECT_EQ(password_fault("eleven char", kOwner),
            "is too short: use at least 12 characters, for example several words");
  EXPECT_EQ(password_fault("", kOwner), password_fault("x", kOwner));
  EXPECT_EQ(password_fault("пароль", kOwner), password_fault("x", kOwner)) << "characters, not bytes";
  EXPECT_EQ(password_fault(std::string(limits::kPasswordBytesMax + 1, 'x'), kOwner),
            "is too long: use at most 256 bytes");
  EXPECT_EQ(password_fault("twelve bytes \xff", kOwner), "must be valid UTF-8");
  EXPECT_EQ(password_fault(std::string("twelve bytes\0 more", 18), kOwner),
            "must not contain a NUL character");
  EXPECT_EQ(password_fault("SomeBody@Example.org", kOwner), "must not be the same as the email address");
}

TEST(PasswordRule, RefusesWhatAnybodyWouldTryFirst) {
  EXPECT_EQ(password_fault("aaaaaaaaaaaa", kOwner),
            "is too easy to guess: it repeats the same 1 character; try several unrelated words");
  EXPECT_EQ(password_fault("Password1234", kOwner),
            "is too easy to guess: excluding common words, your name and email address, and sequences "
            "such as 1234, it has only 1 of the 5 distinct characters required; try several unrelated words");
  for (const char* weak :
       {"abcabcabcabc",      "hunter2hunter2", "passwordpassword", "123456789012",          "987654321098",
        "abcdefghijkl",      "qwertyuiop12",   "QWERTYUIOPasdf",   "aabbccddeeff",          "1q2w3e4r5t6y",
        "1qaz2wsx3edc",      "Password123!",   "P@ssw0rd2024",     "administrator1",        "summer2026!!",
        "welcome12345",      "iloveyou1234",   "somebody1234",     "somebody@example.org1", "AdaLovelace1!",
        "lovelacelovelaces", "patronus-admin", "xyxzxyxzxzxy"}) {
    const auto fault = password_fault(weak, kOwner);
    EXPECT_TRUE(fault && fault->starts_with("is too easy to guess")) << weak;
  }
}

TEST(PasswordRule, NeedsFiveCharactersBesidesCommonWordsAndSequences) {
  for (const char* word : {"password", "Passwort", "administrator", "letmein", "welcome", "dragon", "monkey",
                           "secret", "summer", "winter", "trustno1", "1q2w3e4r", "lovelace", "ADA"}) {
    std::string text;
    while (text.size() < limits::kPasswordCharactersMin) text += word;
    EXPECT_TRUE(password_fault(text + "#%&!", kOwner)) << text;
    EXPECT_EQ(password_fault(text + "#%&!~", kOwner), std::nullopt) << text;
  }
  // The first character of a sequence counts.
  for (const std::string row :
       {"1234567890", "qwertyuiop", "asdfghjkl", "zxcvbnm", "abcdefghijklmnopqrstuvwxyz"}) {
    const std::string back(row.rbegin(), row.rend());
    for (const std::string& text : {row + back, back + row}) {
      EXPECT_TRUE(password_fault(text + "#%&", kOwner)) << text;
      EXPECT_EQ(password_fault(text + "#%&!", kOwner), std::nullopt) << text;
    }
  }
}

}  // namespace
}  // namespace patronus::auth::password_test
