package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// toolchain has the output of `go env`.
type toolchain struct{ GOROOT, GOVERSION, GOMODCACHE, GOFLAGS string }

// overlay is a seeded runtime on disk.
type overlay struct {
	// file is the value for -overlay, and goroot is the GOROOT to which it applies.
	file, goroot string
}

// edits returns the edits for the toolchain's release.
func (tc toolchain) edits() ([]edit, error) {
	name, _, _ := strings.Cut(tc.GOVERSION, " ")
	var known []string
	for _, r := range releases {
		if version.Lang(r.tested) == version.Lang(name) {
			return slices.Concat(commonEdits, r.edits), nil
		}
		known = append(known, version.Lang(r.tested))
	}
	return nil, fmt.Errorf("the seeded runtime needs %s, not %s; %s", strings.Join(known, " or "),
		tc.GOVERSION, selectToolchain)
}

// editedSources returns the new text of each file that changes.
func (tc toolchain) editedSources() (map[string]string, error) {
	edits, err := tc.edits()
	if err != nil {
		return nil, err
	}
	sources := map[string]string{}
	for _, e := range edits {
		path := filepath.Join(tc.GOROOT, "src", e.file)
		text, loaded := sources[e.file]
		if !loaded {
			data, err := os.ReadFile(path)
			if err != nil {
				return nil, fmt.Errorf("read the toolchain's source: %w; %s", err, selectToolchain)
			}
			text = string(data)
		}
		if e.old == "" {
			sources[e.file] = text + "\n" + e.new
			continue
		}
		n := strings.Count(text, e.old)
		if n == 0 {
			return nil, fmt.Errorf("unknown source text in %s: %q is missing; %s", path, e.old,
				selectToolchain)
		}
		if e.count != anyCount && n != e.count {
			return nil, fmt.Errorf("unknown source text in %s: %q occurs %d times, not %d; %s", path,
				e.old, n, e.count, selectToolchain)
		}
		sources[e.file] = strings.ReplaceAll(text, e.old, e.new)
	}
	return sources, nil
}

// selectToolchain is the remedy for an unknown toolchain. The go command rejects a toolchain that
// is older than the module's go line.
var selectToolchain = fmt.Sprintf(
	"set GOTOOLCHAIN=go%[1]s, and run `go mod edit -go=%[1]s` if go.mod requires a later version",
	strings.TrimPrefix(releases[len(releases)-1].tested, "go"))

// writeOverlay writes below cache, in a directory that is named after its contents.
func (tc toolchain) writeOverlay(cache string) (overlay, error) {
	sources, err := tc.editedSources()
	if err != nil {
		return overlay{}, err
	}
	sum := sha256.Sum256(fmt.Appendln(nil, tc.GOROOT, tc.GOMODCACHE, sources))
	dir := filepath.Join(cache, fmt.Sprintf("%x", sum[:8]))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return overlay{}, err
	}
	o := overlay{file: filepath.Join(dir, "overlay.json"), goroot: tc.GOROOT}
	if tc.isDownloaded() {
		// An overlay cannot name a path below GOMODCACHE, so the toolchain gets a second path.
		o.goroot = filepath.Join(dir, "goroot")
		if err := os.Symlink(tc.GOROOT, o.goroot); err != nil && !errors.Is(err, fs.ErrExist) {
			return overlay{}, fmt.Errorf("link to the downloaded toolchain: %w; allow symbolic links, "+
				"or install %s", err, tc.GOVERSION)
		}
	}
	replace := map[string]string{}
	for file, text := range sources {
		path := filepath.Join(dir, strings.ReplaceAll(file, "/", "-"))
		if err := writeFile(path, text); err != nil {
			return overlay{}, err
		}
		replace[filepath.Join(o.goroot, "src", file)] = path
	}
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return overlay{}, err
	}
	return o, writeFile(o.file, string(index))
}

func (tc toolchain) isDownloaded() bool {
	relative, err := filepath.Rel(tc.GOMODCACHE, tc.GOROOT)
	return err == nil && filepath.IsLocal(relative)
}

// writeFile replaces a file atomically, because a concurrent build may be reading it.
func writeFile(path, text string) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	file, err := os.CreateTemp(filepath.Dir(path), "partial-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
