package reach

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/base/branchcount"
)

const (
	module          = "odradek"
	runnerPackage   = module + "/cmd/odradek/internal/sim/reach/runner"
	countersPackage = module + "/internal/base/branchcount"
)

// Source is the code to measure.
type Source struct {
	// Branches are in the order of their counters.
	Branches []Branch
	root     string
	// instrumented maps the name of each file with branches to its text with counters.
	instrumented map[string][]byte
}

// Load finds the branches of the packages that match the patterns, such as core/log or broker/...,
// and that the simulator links. root is the directory of the checkout.
func Load(ctx context.Context, root string, patterns []string) (*Source, error) {
	s := &Source{root: root, instrumented: map[string][]byte{}}
	list, err := s.goCommand(ctx, "list", "-deps", "-f",
		`{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}`, runnerPackage)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(strings.FieldsSeq(list)) {
		name, inside := strings.CutPrefix(name, module+"/")
		if !inside || !slices.ContainsFunc(patterns, func(p string) bool { return inPackages(name, p) }) {
			continue
		}
		text, err := s.read(name)
		if err != nil {
			return nil, err
		}
		if err := s.add(name, []byte(text)); err != nil {
			return nil, err
		}
	}
	if len(s.Branches) > branchcount.Max {
		return nil, fmt.Errorf("%d branches exceed the limit of %d; select fewer packages",
			len(s.Branches), branchcount.Max)
	}
	return s, nil
}

// inPackages reports whether a file belongs to a package that matches a pattern.
func inPackages(file, pattern string) bool {
	if tree, ok := strings.CutSuffix(pattern, "..."); ok {
		return strings.HasPrefix(file, strings.TrimPrefix(tree, "./"))
	}
	return path.Dir(file) == path.Clean(pattern)
}

func (s *Source) read(file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(s.root, filepath.FromSlash(file)))
	return string(text), err
}

// add finds a file's branches and inserts their counters. It preserves the line numbers.
func (s *Source) add(name string, text []byte) error {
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
		if n := len(s.Branches); b.Kind == Probe {
			insertions = append(insertions, insertion{b.from, fmt.Sprintf("branchcount.If(%d, ", n)},
				insertion{b.to, ")"})
		} else {
			insertions = append(insertions, insertion{b.from, fmt.Sprintf("branchcount.Hit(%d);", n)})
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
func (s *Source) Build(ctx context.Context, dir string) (string, error) {
	replace := map[string]string{}
	for name, text := range s.instrumented {
		replacement := filepath.Join(dir, strings.ReplaceAll(name, "/", "+"))
		if err := os.WriteFile(replacement, text, 0o644); err != nil {
			return "", err
		}
		replace[filepath.Join(s.root, filepath.FromSlash(name))] = replacement
	}
	overlay, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "runner")
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(overlay, text, 0o644); err != nil {
		return "", err
	}
	_, err = s.goCommand(ctx, "build", "-overlay", overlay, "-o", binary, runnerPackage)
	return binary, err
}

// goCommand runs the go command in the checkout and returns its output.
func (s *Source) goCommand(ctx context.Context, arguments ...string) (string, error) {
	var stderr strings.Builder
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir, command.Stderr = s.root, &stderr
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", arguments[0], err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}
