package main

import (
	"bytes"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"odradek/internal/base/version"
)

// files are what stands in the packages beside programs, and the module of the shell.
//
//go:embed files
var files embed.FS

func file(name string) []byte {
	contents, err := files.ReadFile("files/" + name)
	if err != nil {
		panic(err) // it is embedded
	}
	return contents
}

// release names what is made.
type release struct {
	// version sorts after those of earlier commits, also for Debian.
	version string
	// when is the time of the commit.
	when time.Time
}

func (r release) fileName(what, suffix string) string {
	return fmt.Sprintf("odradek_%s_%s.%s", r.version, what, suffix)
}

// describeRelease asks git for the tag or the commit.
func describeRelease() (release, error) {
	seconds, err := output("git", "log", "-1", "--format=%ct")
	if err != nil {
		return release{}, fmt.Errorf("read the commit time: %w", err)
	}
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return release{}, err
	}
	when := time.Unix(unix, 0).UTC()
	tag, _ := output("git", "describe", "--tags", "--exact-match") // most commits have none
	commit, err := output("git", "rev-parse", "HEAD")
	if err != nil {
		return release{}, err
	}
	changes, err := output("git", "status", "--porcelain")
	if err != nil {
		return release{}, err
	}
	source := version.Source{Tag: tag, Commit: commit, Time: when, Modified: changes != ""}
	return release{source.Version(), when}, nil
}

func output(name string, args ...string) (string, error) { return outputIn("", nil, name, args...) }

func outputIn(dir string, environment []string, name string, args ...string) (string, error) {
	run := exec.Command(name, args...)
	run.Dir, run.Env = dir, append(os.Environ(), environment...)
	out, err := run.Output()
	return strings.TrimSpace(string(out)), err
}

// programs are the built binaries of one architecture.
type programs struct {
	odradek, shell []byte
	completions    map[string][]byte
	// licenses are those of odradek's modules, shellLicenses of the shell's.
	licenses, shellLicenses []entry
}

// build makes the programs for an architecture.
func build(work, arch string) (programs, error) {
	var p programs
	binary := filepath.Join(work, "odradek-"+arch)
	environment := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
	err := buildBroker(binary, environment)
	if err != nil {
		return p, err
	}
	if p.odradek, err = os.ReadFile(binary); err != nil {
		return p, err
	}
	if p.completions, err = completions(work); err != nil {
		return p, err
	}
	if p.licenses, err = licenses("", environment, "./cmd/odradek"); err != nil {
		return p, err
	}
	return p, p.buildShell(filepath.Join(work, "shell"), environment)
}

func buildBroker(binary string, environment []string) error {
	return command("", environment, "go", "build", "-buildvcs=auto", "-trimpath",
		"-ldflags=-s -w", "-o", binary, "./cmd/odradek")
}

// completions are scripts for shells, which are the same for all architectures.
func completions(work string) (map[string][]byte, error) {
	native := filepath.Join(work, "odradek-native")
	if err := buildBroker(native, []string{"CGO_ENABLED=0"}); err != nil {
		return nil, err
	}
	scripts := map[string][]byte{}
	for _, shell := range []string{"bash", "zsh", "fish"} {
		script, err := exec.Command(native, "completion", shell).Output()
		if err != nil {
			return nil, fmt.Errorf("generate %s completions: %w", shell, err)
		}
		scripts[shell] = script
	}
	return scripts, nil
}

// shellPrograms are those of u-root that the image has.
func shellPrograms() []string {
	return []string{"cat", "chmod", "cp", "date", "echo", "false", "grep", "head",
		"hostname", "id", "kill", "ls", "mkdir", "mv", "netcat", "printenv", "ps", "rm", "sleep",
		"tail", "tee", "timeout", "touch", "tr", "true", "wc", "wget"}
}

// buildShell makes one binary of all the small programs, in a module of its own.
func (p *programs) buildShell(dir string, environment []string) error {
	for name, from := range map[string]string{
		"go.mod": "shell.mod", "go.sum": "shell.sum", "tools.go": "shell.go.txt",
		"sh/main.go": "sh.go.txt", "bash/main.go": "sh.go.txt",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, file(from), 0o644); err != nil {
			return err
		}
	}
	here := []string{"GOFLAGS=-mod=mod", "GOWORK=off"}
	tool := filepath.Join(dir, "makebb")
	err := command(dir, here, "go", "build", "-o", tool,
		"github.com/u-root/gobusybox/src/cmd/makebb")
	if err != nil {
		return err
	}
	packages := []string{"./sh", "./bash"}
	for _, name := range shellPrograms() {
		packages = append(packages, "github.com/u-root/u-root/cmds/core/"+name)
	}
	environment = append(here, environment...)
	args := append([]string{"-go-mod", "mod", "-o", filepath.Join(dir, "programs")}, packages...)
	if err = command(dir, environment, tool, args...); err != nil {
		return err
	}
	if p.shellLicenses, err = licenses(dir, environment, packages...); err != nil {
		return err
	}
	p.shell, err = os.ReadFile(filepath.Join(dir, "programs"))
	return err
}

// command runs a program and has its output only if it fails.
func command(dir string, environment []string, name string, args ...string) error {
	run := exec.Command(name, args...)
	run.Dir = dir
	run.Env = append(os.Environ(), environment...)
	var said bytes.Buffer
	run.Stdout, run.Stderr = &said, &said
	if err := run.Run(); err != nil {
		return fmt.Errorf("%s: %w\n%s", strings.Join(run.Args[:min(3, len(run.Args))], " "), err, &said)
	}
	return nil
}
