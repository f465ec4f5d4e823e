package web

import "testing"

func TestCleanJSONKeepsValues(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff{\u00a0\"a\":\u200b\"\\\"\u00a0\"}": "{ \"a\": \"\\\"\u00a0\"}",
		"password=a\u00a0b":                        "password=a\u00a0b",
	} {
		if got := CleanJSON(text); got != want {
			t.Errorf("%q: got %q", text, got)
		}
	}
}
