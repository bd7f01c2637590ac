// Expected<T, E> holds a value or an error, and converts implicitly from either. Result and its relatives are aliases of it.
//
// Nearly every function returns one, so each translation unit instantiates dozens. It is a plain union because the libraries'
// versions are built on a variant, which instantiates about fifty functions for each T. See cmake/README.md.
#pragma once

#include <iosfwd>
#include <new>
#include <type_traits>
#include <utility>

namespace gabion {

namespace expected_detail {

struct NoValue {
  bool operator==(const NoValue&) const = default;
};

// Unlike the standard concepts, the compiler's traits instantiate no classes.
template <class T, class... Arguments>
concept Constructible = __is_constructible(T, Arguments...);

template <class From, class To>
concept Convertible = __is_convertible(From, To);

template <class Argument, class T>
concept OtherThan = !__is_same(__remove_cvref(Argument), T);

// An argument that both alternatives accept selects neither.
template <class Argument, class Alternative, class Other>
concept Selects = Constructible<Alternative, Argument> && !Constructible<Other, Argument>;

[[noreturn]] void abort_without_value() noexcept;

}  // namespace expected_detail

template <class T, class E>
class Expected {
  using Value = std::conditional_t<std::is_void_v<T>, expected_detail::NoValue, T>;

 public:
  using value_type = T;

  Expected()
    requires expected_detail::Constructible<Value>
      : value_(), has_value_(true) {}

  template <class A = Value>
    requires(expected_detail::OtherThan<A, Expected> && expected_detail::Selects<A, Value, E>)
  explicit(!expected_detail::Convertible<A, Value>) Expected(A&& value) : value_(std::forward<A>(value)), has_value_(true) {}

  template <class A>
    requires(expected_detail::OtherThan<A, Expected> && expected_detail::Selects<A, E, Value>)
  explicit(!expected_detail::Convertible<A, E>) Expected(A&& error) : error_(std::forward<A>(error)), has_value_(false) {}

  Expected(std::in_place_t, Value value) : value_(std::move(value)), has_value_(true) {}

  template <class T2, class E2>
    requires(expected_detail::OtherThan<Expected<T2, E2>, Expected> && expected_detail::Convertible<T2, T> &&
             expected_detail::Convertible<E2, E>)
  Expected(Expected<T2, E2> other) : has_value_(other.has_value()) {
    if (has_value_)
      new (&value_) Value(other.take_value());
    else
      new (&error_) E(other.take_error());
  }

  Expected(const Expected& other)
    requires expected_detail::Constructible<Value, const Value&>
      : has_value_(other.has_value_) {
    if (has_value_)
      new (&value_) Value(other.value_);
    else
      new (&error_) E(other.error_);
  }

  Expected(Expected&& other) noexcept : has_value_(other.has_value_) {
    if (has_value_)
      new (&value_) Value(std::move(other.value_));
    else
      new (&error_) E(std::move(other.error_));
  }

  Expected& operator=(Expected other) noexcept {
    this->~Expected();
    new (this) Expected(std::move(other));
    return *this;
  }

  [[gnu::noinline]] ~Expected() {
    if (has_value_)
      value_.~Value();
    else
      error_.~E();
  }

  bool has_value() const noexcept { return has_value_; }
  bool has_error() const noexcept { return !has_value_; }
  explicit operator bool() const noexcept { return has_value_; }

  // These abort on an error.
  Value* operator->() noexcept {
    if (!has_value_) expected_detail::abort_without_value();
    return &value_;
  }
  const Value* operator->() const noexcept { return const_cast<Expected*>(this)->operator->(); }
  Value& operator*() & noexcept { return *operator->(); }
  const Value& operator*() const& noexcept { return *operator->(); }
  Value operator*() && { return std::move(*operator->()); }

  // These throw on an error, with its text.
  Value& value() & {
    if (!has_value_) throw_exception_from_error(error_);
    return value_;
  }
  const Value& value() const& { return const_cast<Expected*>(this)->value(); }
  Value value() && { return std::move(value()); }

  // A default E if there is a value.
  [[gnu::noinline]] E error() const { return has_value_ ? E() : error_; }

  // Unchecked, for TRY and its relatives.
  Value&& take_value() noexcept { return std::move(value_); }
  E&& take_error() noexcept { return std::move(error_); }

 private:
  union {
    Value value_;
    E error_;
  };
  bool has_value_;
};

// For the messages of failed tests.
template <class Traits, class T, class E>
std::basic_ostream<char, Traits>& operator<<(std::basic_ostream<char, Traits>& out, const Expected<T, E>& expected) {
  if (expected) return out << "a value";
  return out << expected.error();
}

}  // namespace gabion
