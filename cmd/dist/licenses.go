package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// licenses are the texts that have to come with the programs: those of every module that a
// package in dir is built from.
func licenses(dir string, environment []string, packages ...string) ([]entry, error) {
	args := append([]string{"list", "-deps", "-f", "{{with .Module}}{{.Path}} {{.Dir}}{{end}}"},
		packages...)
	listed, err := outputIn(dir, environment, "go", args...)
	if err != nil {
		return nil, fmt.Errorf("list the modules of %s: %w", packages[0], err)
	}
	modules := map[string]string{}
	for _, line := range strings.Split(listed, "\n") {
		if module, root, ok := strings.Cut(line, " "); ok {
			modules[module] = root
		}
	}
	var texts []entry
	for _, module := range sortedKeys(modules) {
		found, err := filepath.Glob(filepath.Join(modules[module], "LICENSE*"))
		if err != nil || len(found) == 0 {
			continue // our own module, or one whose files say it
		}
		text, err := os.ReadFile(found[0])
		if err != nil {
			return nil, err
		}
		name := "usr/share/doc/odradek/licenses/" + strings.ReplaceAll(module, "/", "_")
		texts = append(texts, entry{path: name, mode: 0o644, contents: text})
	}
	return texts, nil
}
