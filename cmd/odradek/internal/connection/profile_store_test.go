package connection

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"unicode/utf8"

	"odradek/core/metadata/config"
)

func TestSaveIsPrivateAndExclusive(t *testing.T) {
	s := profileStore{filepath.Join(t.TempDir(), "profiles")}
	if err := s.Save("a", map[string]string{"k": "first"}, false); err != nil {
		t.Fatal(err)
	}
	if err := s.Save("a", nil, false); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second creation returned %v", err)
	}
	for path, want := range map[string]fs.FileMode{s.dir: 0o700, s.dir + "/a.properties": 0o600} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v", path, info, err)
		}
	}
	if entries, err := os.ReadDir(s.dir); len(entries) != 1 {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}

func FuzzPathStaysInTheDirectory(f *testing.F) {
	for _, name := range []string{"a", "", "..", "../a", "a/../../b", "/a", "a\n/b"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		path, err := profileStore{"/p"}.Path(name)
		if err == nil && (filepath.Dir(path) != "/p" || filepath.Base(path) != name+profileExtension) {
			t.Errorf("got %q", path)
		}
	})
}

func FuzzFormat(f *testing.F) {
	f.Add("#a b=", " =x\\\r\nsecurity.protocol=ü😀\\")
	f.Fuzz(func(t *testing.T, key, value string) {
		if !utf8.ValidString(key+" "+value) || len(key+value) > 1000 {
			t.Skip()
		}
		got, err := config.ParseProperties(formatProperties(map[string]string{key: value}))
		if err != nil || len(got) != 1 || got[0].Key != key || got[0].Value != value {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}
