package streamstest_test

import "cmp"

// These are the callbacks of recorder/Fn.java.

func orZero(s *string) string { return *cmp.Or(s, new("")) }

func sumOfRunes(s string) (total int) {
	for _, c := range s {
		total += int(c)
	}
	return total
}

func keep(_, value string) bool { return sumOfRunes(value)%3 != 1 }

func expand(value string) []string {
	return []string{value + "1", value + "2"}[:(sumOfRunes(value)+1)%3]
}

func keyOf(_, value string) string { return []string{"a", "b", "ab"}[sumOfRunes(value)%3] }

func keyOrNull(key, value string) *string {
	if sumOfRunes(value)%5 == 1 {
		return nil
	}
	return new(keyOf(key, value))
}

func orNull(value string) *string {
	if sumOfRunes(value)%4 == 1 {
		return nil
	}
	return &value
}

func concat(a, b string) string { return a + b }

func concatNullable(a, b *string) *string { return new(*a + orZero(b)) }

func initial() string { return "^" }

func add(_, value, aggregate string) string { return aggregate + cmp.Or(value, "_") }

func change(aggregate, sign, value string) string {
	all := aggregate + sign + value
	return all[max(0, len(all)-10):]
}

func pair[L, R any](left L, right R) string { return show(left) + "+" + show(right) }
