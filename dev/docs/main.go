package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	stories := flag.Bool("stories", false, "regenerate the simulation stories embedded in the pages")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "docs: unexpected argument %q\n", flag.Arg(0))
		os.Exit(2)
	}
	problems, err := run(*stories)
	if err != nil {
		fmt.Fprintln(os.Stderr, "docs:", err)
		os.Exit(1)
	}
	for _, problem := range problems {
		fmt.Println(problem)
	}
	if len(problems) > 0 {
		os.Exit(1)
	}
}

// run writes the generated pages, prints the words per page, and returns the broken references.
func run(stories bool) ([]string, error) {
	root, err := findRoot()
	if err != nil {
		return nil, err
	}
	if err := writePages(root); err != nil {
		return nil, err
	}
	if stories {
		if err := writeStories(root, storyOf); err != nil {
			return nil, err
		}
	}
	r, err := open(root)
	if err != nil {
		return nil, err
	}
	if err := printWords(os.Stdout, root, r.markdown); err != nil {
		return nil, err
	}
	return check(root)
}

// findRoot returns the nearest directory with a go.mod, at or above the working directory.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", fmt.Errorf("no go.mod at or above the working directory: run it in the repository")
		}
	}
}

// writePages writes the generated pages.
func writePages(root string) error {
	dir := filepath.Join(root, "docs", "reference")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	all, err := pages(root)
	if err != nil {
		return err
	}
	for _, p := range all {
		if err := os.WriteFile(filepath.Join(dir, p.name), []byte(p.text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
