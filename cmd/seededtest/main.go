package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

const usage = `usage: go run odradek/cmd/seededtest [flags and packages of go test]

Runs go test with a seeded Go runtime, on which odradek/sim/simtest replays seeds exactly and
shrinks failures. The toolchain is not changed. The first run recompiles every package.
`

func main() {
	if len(os.Args) == 2 && slices.Contains([]string{"-h", "-help", "--help"}, os.Args[1]) {
		fmt.Print(usage)
		return
	}
	err := run(os.Args[1:])
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		os.Exit(exit.ExitCode()) // the go command has printed the cause
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "seededtest:", err)
		os.Exit(2)
	}
}

func run(args []string) error {
	tc, err := findToolchain()
	if err != nil {
		return err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return fmt.Errorf("find a directory for the seeded runtime: %w", err)
	}
	command, err := tc.testCommand(filepath.Join(cache, "odradek", "seededtest"), args)
	if err != nil {
		return err
	}
	command.Stdin = os.Stdin
	command.Stdout = os.Stdout
	command.Stderr = os.Stderr
	return command.Run()
}

// findToolchain returns the toolchain that the go command selects in the current directory.
func findToolchain() (tc toolchain, err error) {
	command := exec.Command("go", "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOFLAGS")
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err == nil {
		err = json.Unmarshal(output, &tc)
	}
	if err != nil {
		return tc, fmt.Errorf("go env: %w", err)
	}
	return tc, nil
}

// testCommand writes the overlay, and returns the `go test` command that uses it.
func (tc toolchain) testCommand(cache string, args []string) (*exec.Cmd, error) {
	args, err := testArguments(tc.GOFLAGS, args)
	if err != nil {
		return nil, err
	}
	o, err := tc.writeOverlay(cache)
	if err != nil {
		return nil, err
	}
	args = append([]string{"test", "-overlay=" + o.file}, args...)
	command := exec.Command(filepath.Join(tc.GOROOT, "bin", "go"), args...)
	// A switch to another toolchain would silently ignore the overlay.
	command.Env = append(os.Environ(), "GOROOT="+o.goroot, "GOTOOLCHAIN=local")
	return command, nil
}
