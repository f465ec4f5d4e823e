package serve

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestInitialize(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("server.properties", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, invalid := range []string{"", "server.properties"} {
		if _, err := initialize(t.Context(), []string{"a", invalid}); err == nil {
			t.Errorf("%q was accepted as a directory", invalid)
		}
	}
	var got []any
	for _, dirs := range [][]string{{"a"}, {"a", " b/c"}} {
		table, err := initialize(t.Context(), dirs)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range table.Rows {
			got = append(got, row[0], row[2])
		}
	}
	want := []any{"a", "initialized", "a", "already initialized", "b/c", "initialized"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
