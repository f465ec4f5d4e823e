package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/metadata/config"
	"odradek/diskio"
)

func TestOpenAll(t *testing.T) {
	t.Chdir(t.TempDir())
	options := func(string) diskio.Options { return diskio.Options{NoReserve: true} }
	locked, err := diskio.Open("locked", options(""))
	if err = errors.Join(err, os.MkdirAll("a/orders-0", 0o700), os.Mkdir("links", 0o700),
		os.Symlink("a", "alias"), os.Symlink("../a/orders-0", "links/orders-0"),
		os.WriteFile("file", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	defer locked.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // do not wait for the lock
	before := listTree()
	for _, c := range []struct{ metadata, data, want string }{
		{"a", "a", "1 open:."},
		{"a", "a,new/b", "2 open: a=true new/b=true."},
		{"b", "a,b", "2 open: a=true b=true."},
		{"meta", "file,a", "2 open: file=false a=true."},
		{"meta", "meta/data", "2 open: meta/data=true."},
		{"meta", "meta/data-0", "is inside meta"},
		{"a", "a,alias/b", "is inside a"},
		{"a/meta", "a", "is inside a"},
		{"a", "a,alias", "are the same directory"},
		{"a", "a,links", "remove the link"},
		{"file", "a", "not a directory"},
		{"meta", "file", "not a directory"},
		{"a", "a,b,locked", "is in use"},
	} {
		node := &config.Node{LogDir: c.metadata, LogDirs: strings.Split(c.data, ",")}
		s, err := openDirs(ctx, node, options)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(len(s.Opened), " open:")
			for _, d := range s.data {
				got += fmt.Sprint(" ", d.Path, "=", d.Err == nil)
			}
			s.Abandon()
		}
		if !strings.Contains(got+".", c.want) {
			t.Errorf("%v: got %q", c, got)
		}
		if after := listTree(); !slices.Equal(before, after) {
			t.Fatalf("%v: the files changed from %v to %v", c, before, after)
		}
	}
}

func listTree() (paths []string) {
	filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	return paths
}
