package cli

import "testing"

func TestSuggest(t *testing.T) {
	known := []string{"topics", "produce", "consume", "offsets", "configs", "bootstrap", "partitions"}
	for given, want := range map[string]string{
		"topcis": "topics", "topic": "topics", "prod": "produce", "consum": "consume",
		"partition": "partitions", "boostrap": "bootstrap", "xyz": "", "": "", "c": "",
		"cofnigs": "configs",
	} {
		if got := Suggest(given, known); got != want {
			t.Errorf("%q: got %q, want %q", given, got, want)
		}
	}
}

func TestUnescape(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "a": "a", `\n\t\r\0\\`: "\n\t\r\x00\\", `\x41b`: "Ab", "ü": "ü",
	} {
		if got, err := Unescape(text); err != nil || got != want {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, text := range []string{`\`, `\q`, `\x`, `\x4`, `\xzz`} {
		if got, err := Unescape(text); err == nil {
			t.Errorf("%q: got %q, want an error", text, got)
		}
	}
}
