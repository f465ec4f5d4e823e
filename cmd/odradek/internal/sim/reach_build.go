package sim

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"odradek/sim/coverage/branchcount"
	"odradek/sim/seedrun"
)

const countersPackage = "odradek/sim/coverage/branchcount"

// reachSource is the code to measure.
type reachSource struct {
	// Branches are in the order of their counters.
	Branches []codeBranch
	root     string
	// instrumented maps the name of each file with branches to its text with counters.
	instrumented map[string][]byte
	rules        []reachRule
	// omitted lists the files that the simulator links but the patterns do not select.
	omitted []string
}

// noPackageError is a pattern that matches no package of the simulator.
type noPackageError string

// Error returns the message.
func (e noPackageError) Error() string { return "no simulated package matches " + string(e) }

// loadSource finds the branches of the packages that match the patterns, such as core/log or
// broker/..., and that the simulator links. root is the directory of the checkout. It also reads
// the reasons, so that neither a mistake in them nor a later edit can spoil the report of a long
// measurement.
func loadSource(ctx context.Context, root string, patterns []string) (*reachSource, error) {
	s := &reachSource{root: root, instrumented: map[string][]byte{}}
	files, err := seedrun.LinkedFiles(ctx, seedrun.GoTool{Root: root})
	if err != nil {
		return nil, err
	}
	return s, s.load(os.DirFS(root), files, patterns)
}

// load reads the reasons, and those of the files that match a pattern.
func (s *reachSource) load(checkout fs.FS, files, patterns []string) error {
	for _, pattern := range patterns {
		if !slices.ContainsFunc(files, func(name string) bool { return inPackages(name, pattern) }) {
			return noPackageError(pattern)
		}
	}
	reasons, err := fs.ReadFile(checkout, reasonsFile)
	if err != nil {
		return err
	}
	if s.rules, err = parseReasons(string(reasons)); err != nil {
		return err
	}
	for _, name := range files {
		if !slices.ContainsFunc(patterns, func(p string) bool { return inPackages(name, p) }) {
			s.omitted = append(s.omitted, name)
			continue
		}
		text, err := fs.ReadFile(checkout, name)
		if err != nil {
			return err
		}
		if err := s.add(name, text); err != nil {
			return err
		}
	}
	if len(s.Branches) > branchcount.Max {
		return fmt.Errorf("%d branches exceed the limit of %d; select fewer packages",
			len(s.Branches), branchcount.Max)
	}
	return nil
}

// inPackages reports whether a file belongs to a package that matches a pattern.
func inPackages(file, pattern string) bool {
	if tree, ok := strings.CutSuffix(pattern, "..."); ok {
		return strings.HasPrefix(file, strings.TrimPrefix(tree, "./"))
	}
	return path.Dir(file) == path.Clean(pattern)
}

// add finds a file's branches and inserts their counters. It preserves the line numbers.
func (s *reachSource) add(name string, text []byte) error {
	branches, packageEnd, err := parseFile(name, text)
	if err != nil || len(branches) == 0 {
		return err
	}
	type insertion struct {
		at   int
		text string
	}
	insertions := []insertion{{packageEnd, fmt.Sprintf("; import %q", countersPackage)}}
	for _, b := range branches {
		if n := len(s.Branches); b.Kind == probeBranch {
			insertions = append(insertions, insertion{b.from, fmt.Sprintf("branchcount.If(%d, ", n)},
				insertion{b.to, ")"})
		} else {
			insertions = append(insertions, insertion{b.from, fmt.Sprintf("branchcount.Hit(%d);", n)})
		}
		if b.annotation, err = annotation(b, string(text)); err != nil {
			return err
		}
		s.Branches = append(s.Branches, b)
	}
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var out []byte
	copied := 0
	for _, one := range insertions {
		out = append(append(out, text[copied:one.at]...), one.text...)
		copied = one.at
	}
	s.instrumented[name] = append(out, text[copied:]...)
	return nil
}

// Build builds the instrumented runner in a scratch directory, and returns its path.
func (s *reachSource) Build(ctx context.Context, dir string) (string, error) {
	return seedrun.Build(ctx, seedrun.GoTool{Root: s.root, Scratch: dir}, s.instrumented)
}
