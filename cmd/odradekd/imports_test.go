package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// packagesMax leaves the broker some room to grow. The standard library is about half of it.
const packagesMax = 500

// unwanted are the packages, with those below them, that a broker does not need.
var unwanted = []string{
	"odradek/cmd/odradek", "odradek/connect", "odradek/jepsen", "odradek/sim", "odradek/streams",
	"odradek/schema", "odradek/lab", "odradek/dev", "odradek/client/admin", "odradek/client/gateway",
	"github.com/twmb/franz-go/pkg/kgo", "github.com/twmb/franz-go/pkg/kadm", "testing",
}

func isUnwanted(path string) bool {
	return slices.ContainsFunc(unwanted, func(prefix string) bool {
		return path == prefix || strings.HasPrefix(path, prefix+"/")
	})
}

func TestLinksOnlyTheBroker(t *testing.T) {
	list := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`)
	list.Stderr = t.Output()
	output, err := list.Output()
	suite.NoError(t, err)
	count := 0
	for line := range strings.Lines(string(output)) {
		count++
		paths := strings.Fields(line)
		for _, imported := range paths[1:] {
			if isUnwanted(imported) && !isUnwanted(paths[0]) {
				t.Errorf("%s imports %s", paths[0], imported)
			}
		}
	}
	if count == 0 || count > packagesMax {
		t.Errorf("odradekd links %d packages, want at most %d", count, packagesMax)
	}
}
