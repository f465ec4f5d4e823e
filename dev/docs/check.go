package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// repository holds the files and symbols to check, and the problems found.
type repository struct {
	root     string
	markdown []string // files, relative to the root, with slashes
	sources  []string // the other files that can name a page, except for Go tests
	symbols  *symbols
	problems []string
}

// check returns all broken references, ordered by file and line.
func check(root string) ([]string, error) {
	r, err := open(root)
	if err != nil {
		return nil, err
	}
	for _, file := range r.markdown {
		if err := r.checkMarkdown(file); err != nil {
			return nil, err
		}
		if err := r.checkStories(file, storyOf); err != nil {
			return nil, err
		}
	}
	for _, file := range r.sources {
		if err := r.checkMentions(file); err != nil {
			return nil, err
		}
	}
	return r.problems, nil
}

// open finds the files of a repository.
func open(root string) (*repository, error) {
	r := &repository{root: root, symbols: newSymbols()}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		ignored := strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") ||
			name == "testdata" || name == "node_modules" || path == filepath.Join(root, "bin")
		if entry.IsDir() && path != root && ignored {
			return fs.SkipDir
		}
		rel, _ := filepath.Rel(root, path)
		switch rel = filepath.ToSlash(rel); filepath.Ext(name) {
		case ".md":
			r.markdown = append(r.markdown, rel)
		case ".go":
			if !strings.HasSuffix(name, "_test.go") {
				r.sources = append(r.sources, rel)
			}
			return r.symbols.add(root, rel)
		case ".html", ".js", ".patch", ".properties", ".py", ".scenario", ".sql", ".txt", ".yaml":
			r.sources = append(r.sources, rel)
		}
		return nil
	})
	return r, err
}

func (r *repository) problem(file string, line int, format string, args ...any) {
	r.problems = append(r.problems, fmt.Sprintf("%s:%d: %s", file, line, fmt.Sprintf(format, args...)))
}

func (r *repository) lines(file string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(r.root, filepath.FromSlash(file)))
	return strings.Split(string(text), "\n"), err
}

func (r *repository) exists(file string) bool {
	_, err := os.Stat(filepath.Join(r.root, filepath.FromSlash(file)))
	return err == nil
}

var (
	link       = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	quotedCode = regexp.MustCompile("`([^`]+)`")
)

// checkMarkdown checks the links and inline code of a file, skipping code blocks.
func (r *repository) checkMarkdown(file string) error {
	lines, err := r.lines(file)
	if err != nil {
		return err
	}
	inBlock := false
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inBlock = !inBlock
			continue
		}
		if inBlock {
			continue
		}
		for _, match := range quotedCode.FindAllStringSubmatch(line, -1) {
			if problem := r.symbols.check(match[1]); problem != "" {
				r.problem(file, i+1, "%s", problem)
			} else if isPath(match[1]) && !r.exists(match[1]) {
				r.problem(file, i+1, "%s does not exist", match[1])
			}
		}
		for _, match := range link.FindAllStringSubmatch(quotedCode.ReplaceAllString(line, ""), -1) {
			r.checkLink(file, i+1, match[1])
		}
	}
	return nil
}

// isPath reports whether inline code looks like a path in this repository.
func isPath(text string) bool {
	if strings.ContainsAny(text, " *<>{}$()") {
		return false
	}
	for _, top := range []string{"core/", "controller/", "replica/", "broker/", "netio/", "diskio/",
		"node/", "client/", "schema/", "streams/", "connect/", "jepsen/", "sim/", "lab/", "cmd/",
		"dev/", "docs/", ".ci/"} {
		rest, ok := strings.CutPrefix(text, top)
		if ok && rest != "" {
			base := filepath.Base(text)
			return !strings.Contains(base, ".") || filepath.Ext(base) != base &&
				slices.Contains([]string{".go", ".md", ".txt", ".golden"}, filepath.Ext(base))
		}
	}
	return false
}

// checkLink checks that a link's target file and heading exist.
func (r *repository) checkLink(file string, line int, target string) {
	if strings.Contains(target, "://") || strings.HasPrefix(target, "mailto:") {
		return
	}
	name, anchor, _ := strings.Cut(target, "#")
	if name == "" {
		name = file
	} else {
		name = filepath.ToSlash(filepath.Join(filepath.Dir(file), name))
	}
	if !r.exists(name) {
		r.problem(file, line, "broken link %s: no such file", target)
		return
	}
	if filepath.Ext(name) == ".md" && !r.hasHeading(name, anchor) {
		r.problem(file, line, "broken link %s: no such heading in %s", target, name)
	}
}

// hasHeading reports whether a page has the heading of an anchor, or the anchor is empty.
func (r *repository) hasHeading(page, anchor string) bool {
	if anchor == "" {
		return true
	}
	lines, err := r.lines(page)
	return err == nil && slices.ContainsFunc(lines, func(l string) bool {
		return strings.HasPrefix(l, "#") && headingAnchor(l) == anchor
	})
}

// headingAnchor returns the anchor of a rendered heading.
func headingAnchor(heading string) string {
	text := strings.ToLower(strings.TrimSpace(strings.TrimLeft(heading, "#")))
	var out strings.Builder
	for _, c := range text {
		switch {
		case c == ' ':
			out.WriteByte('-')
		case c == '-' || c == '_' || c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c > 127:
			out.WriteRune(c)
		}
	}
	return out.String()
}

var pageName = regexp.MustCompile(`\bdocs/[A-Za-z0-9_/-]+\.md(#[a-z0-9-]+)?`)

// checkMentions checks that the pages and headings named in a file's comments and messages exist.
func (r *repository) checkMentions(file string) error {
	lines, err := r.lines(file)
	if err != nil {
		return err
	}
	for i, line := range lines {
		for _, target := range pageName.FindAllString(line, -1) {
			name, anchor, _ := strings.Cut(target, "#")
			if !r.exists(name) || !r.hasHeading(name, anchor) {
				r.problem(file, i+1, "%s does not exist; docs/README.md lists the pages", target)
			}
		}
	}
	return nil
}
