package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// selection holds the flags that select planted bugs.
type selection struct {
	only string
	// packages holds the directories of --packages. It is nil only if the flag is absent.
	packages map[string]bool
	// unfound adds the bugs in unfoundDir to the default selection and to that of --packages.
	unfound bool
}

// addPackages parses a value of --packages. A directory need not exist: a change may delete it.
func (s *selection) addPackages(list string) error {
	if s.packages == nil {
		s.packages = map[string]bool{}
	}
	for dir := range strings.FieldsFuncSeq(list, func(c rune) bool { return c == ',' }) {
		if !filepath.IsLocal(dir) || strings.Contains(dir, "...") || strings.ContainsAny(dir, " \n") {
			return fmt.Errorf("%q is not a directory relative to the repository's root", dir)
		}
		s.packages[path.Clean(dir)] = true
	}
	return nil
}

// patches returns the paths of the patches that --only or --packages selects, ordered by number.
func (s *selection) patches(root fs.FS) (selected []string, err error) {
	if s.only != "" {
		selected, err = selectPatches(root, strings.Split(s.only, ","))
		if err != nil || s.packages == nil {
			return selected, err
		}
	}
	candidates, err := selectPatches(root, []string{""})
	if err != nil {
		return nil, err
	}
	if s.unfound {
		unfound, err := fs.Glob(root, unfoundDir+"/*.patch")
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, unfound...)
	}
	for _, name := range candidates {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return nil, err
		}
		if s.packages == nil || s.inPackages(string(text)) {
			selected = append(selected, name)
		}
	}
	return byNumber(selected), nil
}

// inPackages reports whether a patch changes a file in one of the packages, or has its directed
// test in one. The patch need not apply.
func (s *selection) inPackages(patch string) bool {
	for line := range strings.Lines(patch) {
		if name, ok := strings.CutPrefix(line, "--- a/"); ok && s.packages[path.Dir(name)] {
			return true
		}
	}
	b := bug{test: header(patch, "test", "")}
	return b.test != "" && s.packages[b.testDir()]
}

// selectPatches returns the paths of the patches that the items of --only select, ordered by
// number. A single empty item selects all patches outside unfoundDir.
func selectPatches(root fs.FS, items []string) (selected []string, err error) {
	found, errFound := fs.Glob(root, breaksDir+"/*.patch")
	unfound, errUnfound := fs.Glob(root, unfoundDir+"/*.patch")
	if err := errors.Join(errFound, errUnfound); err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("no %s/*.patch found; run museum in the repository's root", breaksDir)
	}
	for _, item := range items {
		matching := found
		if item != "" {
			matching = slices.DeleteFunc(slices.Concat(found, unfound),
				func(patch string) bool { return !selects(item, patch) })
		} else if len(items) > 1 {
			return nil, errors.New("--only has an empty item")
		}
		if len(matching) == 0 {
			return nil, fmt.Errorf("--only: no bug in %s has the number or name prefix %q", breaksDir, item)
		}
		selected = append(selected, matching...)
	}
	return byNumber(selected), nil
}

// byNumber sorts patches by number and removes duplicates.
func byNumber(patches []string) []string {
	slices.SortFunc(patches, func(a, b string) int {
		return cmp.Or(cmp.Compare(numberOf(a), numberOf(b)), cmp.Compare(a, b))
	})
	return slices.Compact(patches)
}

// selects reports whether an item of --only selects a patch. A number selects the bug with exactly
// that number, "unfound" the bugs in unfoundDir, and any other item the names that start with it.
func selects(item, patch string) bool {
	if number, err := strconv.Atoi(item); err == nil {
		return number == numberOf(patch)
	}
	if item == path.Base(unfoundDir) {
		return path.Dir(patch) == unfoundDir
	}
	return strings.HasPrefix(path.Base(patch), item)
}

// numberOf returns the number with which a patch's name starts, or -1.
func numberOf(patch string) int {
	digits, _, _ := strings.Cut(path.Base(patch), "-")
	if number, err := strconv.Atoi(digits); err == nil {
		return number
	}
	return -1
}
