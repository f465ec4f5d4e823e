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

	"odradek/node/version"
)

// files holds the packaged files other than binaries, and the shell's Go module.
//
//go:embed files
var files embed.FS

func file(name string) []byte {
	contents, err := files.ReadFile("files/" + name)
	if err != nil {
		panic(err) // a bug: the files are embedded at compile time
	}
	return contents
}

// release identifies the version being built.
type release struct {
	// version sorts after the versions of earlier commits, including under Debian's ordering.
	version    string
	commitTime time.Time
}

func (r release) fileName(variant, suffix string) string {
	return fmt.Sprintf("odradek_%s_%s.%s", r.version, variant, suffix)
}

// describeRelease derives the release from the current git tag or commit.
func describeRelease() (release, error) {
	seconds, err := output("git", "log", "-1", "--format=%ct")
	if err != nil {
		return release{}, fmt.Errorf("read the commit time: %w", err)
	}
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return release{}, err
	}
	commitTime := time.Unix(unix, 0).UTC()
	// Ignore the error: git describe fails for an untagged commit, and tag is then empty.
	tag, _ := output("git", "describe", "--tags", "--exact-match")
	commit, err := output("git", "rev-parse", "HEAD")
	if err != nil {
		return release{}, err
	}
	changes, err := output("git", "status", "--porcelain")
	if err != nil {
		return release{}, err
	}
	source := version.Source{Tag: tag, Commit: commit, Time: commitTime, Modified: changes != ""}
	return release{source.Version(), commitTime}, nil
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
	odradek, odradekd, shell []byte
	completions              map[string][]byte
	// licenses and shellLicenses cover the dependencies of odradek, which include those of odradekd,
	// and of the shell.
	licenses, shellLicenses []entry
}

// build compiles the programs for an architecture.
func build(work, arch string) (programs, error) {
	var p programs
	dir := filepath.Join(work, arch)
	environment := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
	err := buildPrograms(dir, environment, "./cmd/odradek", "./cmd/odradekd")
	if err != nil {
		return p, err
	}
	if p.odradek, err = os.ReadFile(filepath.Join(dir, "odradek")); err != nil {
		return p, err
	}
	if p.odradekd, err = os.ReadFile(filepath.Join(dir, "odradekd")); err != nil {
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

// buildPrograms writes the binaries of main packages to dir.
func buildPrograms(dir string, environment []string, packages ...string) error {
	args := []string{"build", "-buildvcs=auto", "-trimpath", "-ldflags=-s -w", "-o", dir + "/"}
	return command("", environment, "go", append(args, packages...)...)
}

// completions returns the shell completion scripts, which are the same for all architectures.
func completions(work string) (map[string][]byte, error) {
	native := filepath.Join(work, "native")
	if err := buildPrograms(native, []string{"CGO_ENABLED=0"}, "./cmd/odradek"); err != nil {
		return nil, err
	}
	scripts := map[string][]byte{}
	for _, shell := range []string{"bash", "zsh", "fish"} {
		script, err := exec.Command(filepath.Join(native, "odradek"), "completion", shell).Output()
		if err != nil {
			return nil, fmt.Errorf("generate %s completions: %w", shell, err)
		}
		scripts[shell] = script
	}
	return scripts, nil
}

// shellPrograms returns the u-root utilities included in the image.
func shellPrograms() []string {
	return []string{"cat", "chmod", "cp", "date", "echo", "false", "grep", "head",
		"hostname", "id", "kill", "ls", "mkdir", "mv", "netcat", "printenv", "ps", "rm", "sleep",
		"tail", "tee", "timeout", "touch", "tr", "true", "wc", "wget"}
}

// buildShell builds the shell and the utilities as one binary, in a separate module.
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

// command runs a program. If it fails, the error includes its output.
func command(dir string, environment []string, name string, args ...string) error {
	run := exec.Command(name, args...)
	run.Dir = dir
	run.Env = append(os.Environ(), environment...)
	var out bytes.Buffer
	run.Stdout, run.Stderr = &out, &out
	if err := run.Run(); err != nil {
		return fmt.Errorf("%s: %w\n%s", strings.Join(run.Args[:min(3, len(run.Args))], " "), err, &out)
	}
	return nil
}
