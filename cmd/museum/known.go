package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// knownFile lists, for each bug, a seed that detects the bug.
const knownFile = breaksDir + "/seeds.txt"

// seedRange is the seeds in [first, last].
type seedRange struct{ first, last uint64 }

// readSeeds reads lines of the form "NAME FIRST-LAST".
func readSeeds(name string) (map[string]seedRange, error) {
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	seeds := map[string]seedRange{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0][0] == '#' {
			continue
		}
		from, to, _ := strings.Cut(fields[1], "-")
		first, errFirst := strconv.ParseUint(from, 10, 64)
		last, errLast := strconv.ParseUint(to, 10, 64)
		if errFirst != nil || errLast != nil || last < first {
			return nil, fmt.Errorf("%s: the seeds of %s are not FIRST-LAST", name, fields[0])
		}
		seeds[fields[0]] = seedRange{first, last}
	}
	return seeds, nil
}

// writeSeed replaces a bug's line in the seeds file, or adds one.
func writeSeed(name, bug string, seed uint64) error {
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	at := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, bug+" ") })
	if at < 0 {
		at, lines = len(lines), append(lines, "")
	}
	lines[at] = fmt.Sprintf("%s %d-%d", bug, seed, seed)
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}
