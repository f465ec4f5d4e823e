package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
)

// tryTest runs the test that a bug's patch names. It must fail with the bug and pass without it.
//
// This is for bugs that fewer than one run in a thousand finds. Any change of the simulator takes
// their seed away, and a search for the next one may take hours.
func (m *museum) tryTest(dir string, b *bug) error {
	path, name, _ := strings.Cut(b.test, " ")
	overlay, err := writeOverlay(filepath.Join(dir, b.name), b.files)
	if err != nil {
		return err
	}
	flags := []string{"-vet=off", "-run", "^" + name + "$"}
	with, err := runTests(context.Background(), path, append(flags, "-overlay", overlay)...)
	if err != nil {
		return err
	}
	without, err := runTests(context.Background(), path, flags...)
	switch {
	case err != nil:
	case without != "":
		m.fail(b, "without the bug, its test fails too: "+without)
	case with != name:
		m.fail(b, fmt.Sprintf("survived %s %s", name, with))
	default:
		fmt.Printf(rowFormat, b.name, "test", b.test+" fails")
	}
	return err
}
