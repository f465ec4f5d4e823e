package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func git(t *testing.T, args ...string) {
	t.Helper()
	settings := []string{"-c", "user.name=test", "-c", "user.email=test@example.com",
		"-c", "commit.gpgsign=false"}
	if _, err := output("git", append(settings, args...)...); err != nil {
		t.Fatal(err)
	}
}

func TestAffectedTargets(t *testing.T) {
	enterEmptyDir(t, "git")
	for name, text := range map[string]string{
		"go.mod":                        "module odradek\ngo 1.21",
		"log/a.go":                      `package log`,
		"log/testdata/a.txt":            ``,
		"broker/a.go":                   `package broker`,
		"broker/a_plan9.go":             `package broker; import _ "odradek/log"`,
		"client/a.go":                   `package client`,
		"client/a_test.go":              `package client; import _ "odradek/broker"`,
		"app/a.go":                      `package app; import _ "odradek/client"`,
		"app/a_test.go":                 `package app; const data = "../log/testdata/*.txt"`,
		"app/b_test.go":                 `package app; const a, b = "sub/testdata/a", "f=../log/b.txt"`,
		"app/sub/a.go":                  `package sub`,
		"live/a_test.go":                `package live; const program = "odradek/cmd/odradek"`,
		"sim/a.go":                      "package sim\nimport \"embed\"\n//go:embed *.js\nvar f embed.FS",
		"sim/a.js":                      ``,
		"sim/simtest/a.go":              `package simtest`,
		"sim/simtest/a_test.go":         "//go:build synctests\npackage simtest\nimport \"odradek/sim\"",
		"sim/b.js":                      ``,
		"cmd/odradek/internal/sim/a.go": `package sim; import _ "odradek/sim"`,
		"cmd/odradek/a.go":              `package main; import _ "odradek/broker"`,
		"cmd/odradek/b.go":              `package main; import _ "odradek/cmd/odradek/internal/sim"`,
	} {
		write(t, name, text)
	}
	git(t, "init")
	git(t, "add", ".")
	git(t, "commit", "-m", "start")

	const simulator = "cmd/odradek cmd/odradek/internal/sim live sim sim/simtest"
	const all = "long-rest deploy explore simtest applications museum"
	for _, c := range []struct{ name, edit, remove, packages, targets string }{
		{name: "no change"},
		{name: "a page", edit: "docs/a.md"},
		{name: "the build", edit: "go.sum", targets: all},
		{name: "a Python example", edit: "examples/billing/python/a.py", targets: "applications"},
		{name: "the pytest example", edit: "examples/ci/a.py", targets: "applications"},
		{name: "a planted bug", edit: "dev/museum/bugs/a.patch", targets: "museum"},
		{name: "importers, but not those of tests", edit: "log/a.go",
			packages: "broker client cmd/odradek live log", targets: "long-rest* deploy museum*"},
		{name: "a deleted package", remove: "log/a.go",
			packages: "broker client cmd/odradek live", targets: "long-rest* deploy museum*"},
		{name: "an untracked test", edit: "log/a_test.go",
			packages: "log", targets: "long-rest* museum*"},
		{name: "shared test data", edit: "log/testdata/a.txt",
			packages: "app log", targets: "long-rest* museum*"},
		{name: "a subpackage's test data", edit: "app/sub/testdata/a",
			packages: "app app/sub", targets: "long-rest* museum*"},
		{name: "a path in a setting", edit: "log/b.txt",
			packages: "app log", targets: "long-rest* museum*"},
		{name: "the museum's runner", edit: "sim/seedrun/a.go",
			packages: "sim/seedrun", targets: "long-rest* museum"},
		{name: "an embedded file", edit: "sim/a.js",
			packages: simulator, targets: "long-rest* explore simtest applications museum"},
		{name: "a deleted embedded file", remove: "sim/a.js",
			packages: simulator, targets: "long-rest* explore simtest applications museum"},
	} {
		t.Run(c.name, func(t *testing.T) {
			git(t, "stash", "--include-untracked")
			if c.edit == "go.sum" {
				write(t, c.edit, "")
			} else if c.edit != "" {
				write(t, c.edit, "package log // edited")
			}
			if c.remove != "" {
				git(t, "rm", c.remove)
			}
			var got, want strings.Builder
			for _, name := range strings.Fields(c.targets) { // a star stands for the packages
				want.WriteString("make " + strings.Replace(name, "*", " PACKAGES='"+c.packages+"'", 1) + "\n")
			}
			o := options{foreground: all, since: "HEAD", list: true}
			if err := run(t.Context(), o, &got, io.Discard); err != nil {
				t.Fatal(err)
			}
			if got.String() != want.String() {
				t.Errorf("got\n%swant\n%s", &got, &want)
			}
		})
	}
	if _, err := affectedSince("no-such-commit", nil); err == nil {
		t.Error("an unknown commit was accepted")
	}
}

// A path that has moved would silently stop selecting its target.
func TestInputsExist(t *testing.T) {
	for name, in := range targetInputs {
		for _, path := range slices.Concat(in.tests, in.programs, in.files, buildFiles, museumDirs) {
			if _, err := os.Stat(filepath.Join("..", "..", path)); err != nil {
				t.Errorf("an input of %s: %v", name, err)
			}
		}
	}
}
