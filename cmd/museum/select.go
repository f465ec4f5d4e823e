package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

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
	slices.SortFunc(selected, func(a, b string) int {
		return cmp.Or(cmp.Compare(numberOf(a), numberOf(b)), cmp.Compare(a, b))
	})
	return slices.Compact(selected), nil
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
