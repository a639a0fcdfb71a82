// A value by which a test changes what the product does. Hooks exist only in builds with PATRONUS_MUTANTS.
#pragma once

namespace patronus {

template <typename Value>
class TestHook {
 public:
  [[nodiscard]] Value get() const { return value_; }
  // Returns the previous value. It is defined in sim/hooks, which only the simulator and test programs link,
  // so a call from patronusd or patronusctl fails to link.
  Value set(Value value);

 private:
  Value value_{};
};

}  // namespace patronus
