package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

const licenseDir = "usr/share/doc/odradek/licenses/"

var licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)\b`)

// licenses returns the license and notice files of Go and of every third-party dependency of
// packages, which are resolved in dir. It fails if a dependency has no such file.
func licenses(dir string, environment []string, packages ...string) ([]entry, error) {
	const format = "{{if and .Module (not .Module.Main)}}" +
		"{{.ImportPath}}\t{{.Module.Path}}\t{{.Dir}}{{end}}"
	listed, err := outputIn(dir, environment, "go",
		append([]string{"list", "-deps", "-f", format}, packages...)...)
	if err != nil {
		return nil, fmt.Errorf("list the dependencies of %s: %w", packages[0], err)
	}
	// Use an embedded copy of Go's license, because some distributions remove it from GOROOT.
	texts := map[string][]byte{"go/LICENSE": file("go-license")}
	for line := range strings.Lines(listed) {
		fields := strings.SplitN(strings.TrimSpace(line), "\t", 3)
		if err := readLicenses(texts, fields[0], fields[1], fields[2]); err != nil {
			return nil, err
		}
	}
	var tree []entry
	for _, name := range sortedKeys(texts) {
		tree = append(tree, entry{path: licenseDir + name, mode: 0o644, contents: texts[name]})
	}
	return tree, nil
}

// readLicenses adds to texts the license files in a package's directory and in its parent
// directories, up to the module root.
func readLicenses(texts map[string][]byte, importPath, module, dir string) error {
	found := false
	for at := importPath; strings.HasPrefix(at, module); at, dir = path.Dir(at), filepath.Dir(dir) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			name := e.Name()
			if e.IsDir() || path.Ext(name) == ".go" || !licenseName.MatchString(name) {
				continue
			}
			if texts[at+"/"+name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
				return err
			}
			found = true
		}
	}
	if !found {
		return fmt.Errorf("%s has no license file; check that it may be distributed", importPath)
	}
	return nil
}
