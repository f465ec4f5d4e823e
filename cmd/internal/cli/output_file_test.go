package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("input", []byte("data"), 0o666))
	suite.NoError(t, os.Symlink("input", "link"))
	for path, want := range map[string]string{
		"":        "<nil>",
		"new":     "<nil>",
		"-":       "--b requires a file",
		"no/dir":  "no such file",
		".":       "is a directory",
		"link":    "--b would overwrite the file of --in",
		"./first": "--b would overwrite the file of --a",
	} {
		err := CheckOutputs([]OutputFile{{"--in", "input"}},
			OutputFile{"--a", "first"}, OutputFile{"--b", path})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", path, err, want)
		}
	}
	if len(suite.Must(os.ReadDir("."))) != 2 || string(suite.Must(os.ReadFile("input"))) != "data" {
		t.Error("Check has changed the directory")
	}
}
