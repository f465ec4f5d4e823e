package suite

import (
	"flag"
	"os"
	"strconv"
	"testing"
)

// Long reports whether the long suite is running. LONG_TESTS has no ODRADEK_ prefix, because
// brokers that the tests start would reject it as an unknown setting.
func Long() bool {
	value := os.Getenv("LONG_TESTS")
	return value != "" && value != "0" && value != "false"
}

// LongOnly skips the test in the quick suite.
func LongOnly(t testing.TB) {
	t.Helper()
	if !Long() {
		t.Skip("part of the long suite; run `make long` or set LONG_TESTS=1")
	}
}

// Size returns the value for the running suite, such as a number of seeds.
func Size[T any](quick, long T) T {
	if Long() {
		return long
	}
	return quick
}

// Sample returns all cases in the long suite, and at most n evenly spaced ones in the quick suite.
func Sample[T any](cases []T, n int) []T {
	if Long() || len(cases) <= n {
		return cases
	}
	sample := make([]T, n)
	for i := range sample {
		sample[i] = cases[i*len(cases)/n]
	}
	return sample
}

// QuickChecks makes each of the test's rapid properties check only n cases in the quick suite,
// unless RAPID_CHECKS or -rapid.checks is set. The limit is global, so the test cannot be parallel.
func QuickChecks(t testing.TB, n int) {
	t.Helper()
	checks := flag.Lookup("rapid.checks")
	if Long() || os.Getenv("RAPID_CHECKS") != "" || checks.Value.String() != checks.DefValue {
		return
	}
	set := func(value string) {
		if err := checks.Value.Set(value); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("RAPID_CHECKS", strconv.Itoa(n)) // Setenv panics if the test is parallel
	set(strconv.Itoa(n))
	t.Cleanup(func() { set(checks.DefValue) })
}
