package storage

import (
	"strings"
	"testing"
)

func TestStallDetector(t *testing.T) {
	// Each character of checks is one sample: a digit is a wait of that many checks, "+" is progress
	// and "." is idle. want has "S" wherever the detector should report a stall.
	for _, c := range []struct{ name, checks, want string }{
		{"slow", "1234567+1234567+", "................"},
		{"stall", "789+.+.", ".SSSS.."},
		{"near the timeout", "8+1234+1234+", "SSSSSSSSSSSS"},
		{"relapse", "8++8++++8++++++++", "SS.SSSS.SSSSSSSS."},
	} {
		var d stallDetector
		var got strings.Builder
		for _, check := range c.checks {
			s := sample{advanced: check == '+'}
			if check >= '0' {
				s.waited = int(check - '0')
			}
			d.observe(s, 8)
			got.WriteByte(map[bool]byte{true: 'S', false: '.'}[d.stalled])
		}
		if got.String() != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got.String(), c.want)
		}
	}
}
