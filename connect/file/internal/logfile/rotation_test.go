package logfile

import (
	"slices"
	"strings"
	"testing"
)

func TestOriginals(t *testing.T) {
	for want, names := range map[string]string{
		"certain": `a.log.1 a.log.2.gz a.log-20260131.xz a.log.20260131-120000.tmp a.log.1.gz.tmp
			a-2026-01-31T12-00-00.000.log.gz a.2026-01-31.0.log123456789012.tmp a-01-31-2026-1.log
			a-3.log.gz a.log.old a__2026-01-31_00-00-00.log`,
		"possible":  "a.1.log a-2.log a-8080.log a-2-2026-01-31.log.gz",
		"unrelated": "ab.log a-error.log a-2.log.1 a.log.lck b.log.1",
	} {
		for name := range strings.FieldsSeq(names) {
			got, originals := "unrelated", ParseName("d/"+name).Originals()
			if slices.Contains(originals, Original{"a.log", true}) {
				got = "certain"
			} else if slices.Contains(originals, Original{"a.log", false}) {
				got = "possible"
			}
			if got != want {
				t.Errorf("%s is %s, want %s", name, got, want)
			}
		}
	}
}

func TestSortGenerations(t *testing.T) {
	for _, want := range []string{ // TIME:NAME
		"1:a.10 1:a.9 1:a.1", "1:a-9.log 1:a-10.log", "1:a.1 2:a.2 3:a.3", "1:a.3.gz 3:a.2.gz 2:a.1",
		"3:a-20260130.gz 2:a-20260131", "2:a.1.gz 1:a.tmp",
	} {
		files := strings.Fields(want)
		slices.Reverse(files)
		SortGenerations(files, func(f string) Generation {
			return Generation{ParseName(f[2:]), int64(f[0])}
		})
		if got := strings.Join(files, " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func FuzzRootIsPartOfTheName(f *testing.F) {
	f.Add("a.2026-01-31.0.log123456789012.tmp")
	f.Fuzz(func(t *testing.T, name string) {
		if root := ParseName(name).Root(); name != "" && len(root) > len(name) {
			t.Fatal(root)
		}
	})
}

func TestLikeness(t *testing.T) {
	for want, paths := range map[Likeness][]string{
		Backup:    {"d/app.log.orig", "d/app.log~", "d/app.bak", "d/app.log.save.1", "d/app.log_COPY.gz"},
		Derived:   {"d/app.log.friday", "d/app - Copy.log", "d/old/app.log", "d.bak/app.log"},
		Unrelated: {"d/app.log", "d/app-2.log", "d/app.log2", "d/app-gold.log", "e/app.log", "d/app.err"},
	} {
		for _, path := range paths {
			if got := LikenessOf(path, "d/app.log"); got != want {
				t.Errorf("%s: got %d, want %d", path, got, want)
			}
		}
	}
}
