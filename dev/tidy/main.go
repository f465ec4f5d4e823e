package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	list := flag.Bool("rules", false, "list the rules")
	advice := flag.Bool("advice", false, "also list the functions of more than 70 lines")
	rewrite := flag.Bool("rewrite", false, "regenerate "+exemptionsFile)
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: go run ./dev/tidy [flags]   (anywhere in the repository)")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "unexpected argument %q: tidy always checks the whole repository\n",
			flag.Arg(0))
		os.Exit(2)
	}
	if *list {
		for _, r := range rules() {
			fmt.Printf("%-18s%s\n", r.name, r.description)
		}
		return
	}
	t, err := load()
	if err != nil {
		fmt.Fprintln(os.Stderr, "tidy:", err)
		os.Exit(2)
	}
	if *advice {
		for _, line := range t.longFunctions() {
			fmt.Println(line)
		}
	}
	found := t.run()
	for _, f := range found {
		fmt.Println(f)
	}
	if len(found) > 0 {
		fmt.Fprintf(os.Stderr, "tidy: %d findings\n", len(found))
		os.Exit(1)
	}
	if err := checkExemptions(filepath.Join(t.root, exemptionsFile), t, *rewrite); err != nil {
		fmt.Fprintln(os.Stderr, "tidy:", err)
		os.Exit(1)
	}
}

// exemptionsFile lists the repository's exemptions, so that a new one appears in review.
const exemptionsFile = "dev/tidy/exemptions.txt"

// checkExemptions compares the exemptions of a tree that has been run with the list at path.
func checkExemptions(path string, t *tree, rewrite bool) error {
	if rewrite {
		return os.WriteFile(path, []byte(t.allowed()), 0o644)
	}
	reviewed, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if string(reviewed) != t.allowed() {
		return fmt.Errorf("the exemptions differ from %s: run `go run ./dev/tidy -rewrite` "+
			"and review the diff", path)
	}
	return nil
}

// load reads the repository that contains the working directory.
func load() (*tree, error) {
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return nil, fmt.Errorf("go env GOMOD: %w", err)
	}
	modFile := strings.TrimSpace(string(out))
	root := filepath.Dir(modFile)
	source, err := os.ReadFile(modFile)
	if err != nil {
		return nil, fmt.Errorf("not inside the repository: %w", err)
	}
	module, _, _ := strings.Cut(strings.TrimPrefix(string(source), "module "), "\n")
	t, err := readTree(root, strings.TrimSpace(module))
	if err != nil {
		return nil, err
	}
	t.exports, err = listExports(root, deterministicPatterns(t)...)
	return t, err
}

// deterministicPatterns returns the packages whose imports checkTypes needs.
func deterministicPatterns(t *tree) []string {
	var patterns []string
	for _, p := range t.packages {
		if isDeterministic(p.dir) {
			patterns = append(patterns, "./"+p.dir)
		}
	}
	return patterns
}
