package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestImportLinkedStartOffsets(t *testing.T) {
	here, other := t.TempDir(), t.TempDir()
	for _, link := range []string{"far-0", "far-a-12", "further-1"} {
		if err := os.Mkdir(filepath.Join(other, link), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(filepath.Join(other, link), filepath.Join(here, link)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("nowhere", filepath.Join(here, "lost-0")); err != nil {
		t.Fatal(err)
	}
	write := func(dir, text string) {
		if err := os.WriteFile(filepath.Join(dir, checkpointName), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(other, "0\n4\nfar 0 7\nfar-a 12 8\nfurther 1 5\nnot-linked 0 9\n")
	for own, want := range map[string]string{
		"":                              "0\n3\nfar 0 7\nfar-a 12 8\nfurther 1 5\n",
		"0\n2\nfurther 1 6\nnear 0 2\n": "0\n4\nfar 0 7\nfar-a 12 8\nfurther 1 6\nnear 0 2\n",
		"0\n3\nfar 0 7\nfar-a 12 8\nfurther 1 5\n": "0\n3\nfar 0 7\nfar-a 12 8\nfurther 1 5\n",
	} {
		write(here, own)
		if err := importLinkedStartOffsets(here); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(here, checkpointName))
		if diff := cmp.Diff(want, string(got)); diff != "" || err != nil {
			t.Errorf("%q: %v %s", own, err, diff)
		}
	}
	write(other, "0\n4\nfar 0 7\n")
	if err := importLinkedStartOffsets(here); err == nil {
		t.Error("a truncated file was accepted")
	}
}
