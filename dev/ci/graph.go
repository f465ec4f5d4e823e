package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const module = "odradek"

// graph maps the directory of each package, relative to the module, to its dependencies.
type graph map[string]*node

// node is a package. Its edges come from the string literals of its files. They therefore include
// the imports of every platform, the programs that it builds, and the files that its tests read.
type node struct {
	code, tests edges
	embeds      []string // the embedded files
}

type edges struct {
	packages []string
	// paths are the files and directories of literals that start with "../" or name test data.
	paths []string
}

// output runs a command and returns its stdout.
func output(name string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	command := exec.Command(name, args...)
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// loadGraph reads the module in the working directory.
func loadGraph() (graph, error) {
	out, err := output("go", "list", "-e", "-find", "-json=ImportPath,EmbedFiles", "./...")
	if err != nil {
		return nil, err
	}
	g := graph{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var listed struct {
			ImportPath string
			EmbedFiles []string
		}
		if err := decoder.Decode(&listed); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		dir := path.Join(".", strings.TrimPrefix(listed.ImportPath, module))
		g[dir], err = loadNode(dir)
		if err != nil {
			return nil, err
		}
		for _, name := range listed.EmbedFiles {
			g[dir].embeds = append(g[dir].embeds, path.Join(dir, name))
		}
	}
	return g, nil
}

func loadNode(dir string) (*node, error) {
	names, err := fs.Glob(os.DirFS(dir), "*.go")
	if err != nil {
		return nil, err
	}
	n := &node{}
	for _, name := range names {
		source, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(name, "_test.go") {
			n.tests.scan(dir, source)
		} else {
			n.code.scan(dir, source)
		}
	}
	return n, nil
}

func (e *edges) scan(dir string, source []byte) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for {
		_, kind, literal := s.Scan()
		if kind == token.EOF {
			return
		}
		if kind != token.STRING {
			continue
		}
		text, _ := strconv.Unquote(literal) // empty if it is malformed
		if imported, ok := strings.CutPrefix(text, module+"/"); ok {
			e.packages = append(e.packages, imported)
		}
		text = text[strings.LastIndex(text, "=")+1:] // the value of a flag or a setting
		if strings.HasPrefix(text, "../") || strings.Contains(text, "/testdata") {
			if wildcard := strings.IndexAny(text, "*%"); wildcard >= 0 {
				text = path.Dir(text[:wildcard])
			}
			e.paths = append(e.paths, path.Join(dir, text))
		}
	}
}

// under reports whether name is one of the paths, or lies below one.
func under(name string, paths ...string) bool {
	return slices.ContainsFunc(paths, func(p string) bool {
		return strings.HasPrefix(name+"/", p+"/")
	})
}

// owner returns the closest package that contains a file.
func (g graph) owner(file string) string {
	dir := path.Dir(file)
	for g[dir] == nil && dir != "." {
		dir = path.Dir(dir)
	}
	return dir
}

// impact is what a set of changed files can affect. Each map is a set of directories.
type impact struct {
	graph graph
	files []string
	// edited has the packages whose own code has changed, and code also their transitive importers.
	edited, code map[string]bool
	// tests has the packages whose tests can have another result. It includes code.
	tests map[string]bool
}

func (g graph) impactOf(files []string) *impact {
	i := &impact{graph: g, files: files,
		edited: map[string]bool{}, code: map[string]bool{}, tests: map[string]bool{}}
	for _, file := range files {
		i.addFile(file)
	}
	importers := map[string][]string{}
	for dir, n := range g {
		for _, imported := range n.code.packages {
			importers[imported] = append(importers[imported], dir)
		}
	}
	for dir := range i.edited {
		i.addCode(dir, importers)
	}
	for dir, n := range g {
		imports := slices.ContainsFunc(n.tests.packages, func(p string) bool { return i.code[p] })
		if i.code[dir] || imports || i.touches(n.tests.paths...) {
			i.tests[dir] = true
		}
	}
	return i
}

func (i *impact) addFile(file string) {
	owner := i.graph.owner(file)
	if owner != "." {
		i.tests[owner] = true
	}
	for dir, n := range i.graph {
		if slices.Contains(n.embeds, file) {
			i.edited[dir] = true
		}
	}
	if strings.HasSuffix(file, "_test.go") {
		return
	}
	if slices.Contains([]string{".go", ".s"}, path.Ext(file)) {
		i.edited[path.Dir(file)] = true // not the owner: the package may have been deleted
		return
	}
	// A deleted file may have been embedded.
	_, err := os.Lstat(file)
	if n := i.graph[owner]; err != nil && n != nil && len(n.embeds) > 0 {
		i.edited[owner] = true
	}
}

func (i *impact) addCode(dir string, importers map[string][]string) {
	if i.code[dir] {
		return
	}
	i.code[dir] = true
	for _, importer := range importers[dir] {
		i.addCode(importer, importers)
	}
}

// touches reports whether a changed file is one of the paths, or lies below one.
func (i *impact) touches(paths ...string) bool {
	return slices.ContainsFunc(i.files, func(file string) bool { return under(file, paths...) })
}
