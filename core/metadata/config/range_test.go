package config_test

import (
	"math"
	"strconv"
	"testing"

	"odradek/core/metadata/config"
)

// The bounds of each numeric topic setting are accepted, and values beyond them are rejected.
func TestRangeMatchesValidation(t *testing.T) {
	numbers := 0
	for _, d := range config.Topics() {
		r := d.Range()
		allowed := func(value int64, want bool) {
			t.Helper()
			if _, err := d.Canonical(strconv.FormatInt(value, 10)); (err == nil) != want {
				t.Errorf("%s=%d: %v", d.Name, value, err)
			}
		}
		switch d.Type {
		case config.Int, config.Long:
			numbers++
			allowed(r.Low, true)
			allowed(r.High, true)
			allowed(r.Or, true)
			if r.Low > math.MinInt64 {
				allowed(r.Low-1, r.Low-1 == r.Or)
			}
			if r.High < math.MaxInt64 {
				allowed(r.High+1, false)
			}
		case config.String:
			for _, text := range r.Texts {
				if _, err := d.Canonical(text); err != nil {
					t.Error(err)
				}
			}
		}
	}
	if numbers < 10 {
		t.Errorf("only %d numbers", numbers)
	}
}
