package connect

import (
	"os"
	"strings"
	"testing"
)

// The generator of the page needs internal packages of connect, so it has its own list of plugins.
func TestBuiltinPluginsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/connectors.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range builtinPlugins() {
		if !strings.Contains(string(page), "Class names: `"+p.Name+"`") {
			t.Errorf("add %s to connect/internal/integration/reference_test.go, and run make docs", p.Name)
		}
	}
}
