package seedrun

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
)

// GoTool is the go command in a checkout. The zero value uses the working directory.
type GoTool struct {
	// Root is the directory of the checkout.
	Root string
	// Scratch is a directory that the caller removes afterwards. Only builds need one.
	Scratch string
}

// Run runs the go command and returns its standard output. An error includes its standard error.
func (t GoTool) Run(ctx context.Context, arguments ...string) ([]byte, error) {
	var stderr strings.Builder
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir = t.Root
	command.Stderr = &stderr
	if t.Scratch != "" {
		// An interrupted go command does not remove its work directory.
		command.Env = append(command.Environ(), "GOTMPDIR="+t.Scratch)
	}
	out, err := command.Output()
	if err == nil {
		return out, nil
	}
	if message := strings.TrimSpace(stderr.String()); message != "" {
		return nil, fmt.Errorf("go %s failed: %s", arguments[0], message)
	}
	return nil, fmt.Errorf("go %s failed: %w", arguments[0], err)
}

// GoPackage is the output of go list for one package.
type GoPackage struct {
	ImportPath, Dir, Export            string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports []string
	Module                             *struct{ Dir string }
	DepOnly                            bool
}

// List runs go list with the given flags and patterns. fields is a comma-separated list of the
// fields of GoPackage to set.
func (t GoTool) List(ctx context.Context, fields string, arguments ...string) ([]GoPackage, error) {
	out, err := t.Run(ctx, append([]string{"list", "-json=" + fields}, arguments...)...)
	if err != nil {
		return nil, err
	}
	var packages []GoPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p GoPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// WriteOverlay writes files to a new directory in Scratch, and returns the argument of -overlay
// that replaces or adds them. Their names are relative to Root.
func (t GoTool) WriteOverlay(files map[string][]byte) (string, error) {
	root, err := filepath.Abs(t.Root)
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(t.Scratch, "overlay-")
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, source := range files {
		replacement := filepath.Join(dir, strings.ReplaceAll(filepath.ToSlash(name), "/", "+"))
		if err := os.WriteFile(replacement, source, 0o644); err != nil {
			return "", err
		}
		replace[filepath.Join(root, name)] = replacement
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o644)
}

// BuildTests builds the test binaries of package directories in Scratch, with the given files
// replaced. It uses few go commands, since each loads and checks all dependencies again.
func (t GoTool) BuildTests(ctx context.Context, replaced map[string][]byte,
	packages []string) (map[string]string, error) {
	binaries := map[string]string{}
	for len(binaries) < len(packages) {
		overlay, err := t.WriteOverlay(replaced)
		if err != nil {
			return nil, err
		}
		out := filepath.Dir(overlay)
		arguments := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", out}
		// One command cannot build two binaries of the same name.
		taken := map[string]bool{}
		for _, p := range packages {
			name := path.Base(path.Join("odradek", p)) + ".test"
			if binaries[p] == "" && !taken[name] {
				taken[name] = true
				binaries[p] = filepath.Join(out, name)
				arguments = append(arguments, "./"+p)
			}
		}
		if _, err := t.Run(ctx, arguments...); err != nil {
			return nil, err
		}
	}
	return binaries, nil
}
