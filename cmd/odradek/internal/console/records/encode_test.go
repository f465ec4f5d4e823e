package records

import "testing"

func TestCSVField(t *testing.T) {
	for data, want := range map[string]string{
		"":          `"",text`,
		`a-b,"c"`:   `"a-b,""c""",text`,
		"=1+1":      `"'=1+1",text`,
		" \t@A1":    "\" \t'@A1\",text",
		"a;=1\n+2":  "\"a;'=1\n'+2\",text",
		"\xf8\x00a": `"'+ABh",base64`,
	} {
		if got := csvField([]byte(data)); got != want {
			t.Errorf("%q: got %s, want %s", data, got, want)
		}
	}
}
