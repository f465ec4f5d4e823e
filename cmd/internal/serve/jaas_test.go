package serve

import (
	"os"
	"path/filepath"
	"testing"
)

func TestJavaOptionsNameTheJAASFile(t *testing.T) {
	directory := t.TempDir()
	path := filepath.Join(directory, "jaas.conf")
	if err := os.WriteFile(path, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	const option = "-Djava.security.auth.login.config="
	for _, environment := range [][]string{
		{"KAFKA_OPTS=" + option + "earlier " + option + path},
		{"KAFKA_OPTS=" + option + "=" + path, "JAVA_TOOL_OPTIONS=" + option + "weaker"},
		{"KAFKA_OPTS=" + option + "file://" + path},
		{`KAFKA_OPTS="` + option + path + `"`},
		{"JAVA_TOOL_OPTIONS='-Da b=" + directory + "' " + option + `"${a b}/jaas.conf"`},
	} {
		if file := readJAASFile(environment); file.Text != "text" {
			t.Errorf("%q: %v", environment, file.Err)
		}
	}
}
