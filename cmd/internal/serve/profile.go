package serve

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"syscall"

	"odradek/cmd/internal/cli"
)

// profiled calls run. Unless dir is empty, it writes PID.cpu.pprof and PID.heap.pprof there on each
// SIGUSR1 and when run returns. A CPU profile covers the time since the previous one.
func profiled(c *cli.Console, dir string, run func() error) error {
	if dir == "" {
		return run()
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return cli.FileError(err)
	}
	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR1)
	defer signal.Stop(requests)
	result := make(chan error, 1)
	go func() { result <- run() }()
	var err error
	for running := true; running; {
		var cpu, heap bytes.Buffer
		failure := pprof.StartCPUProfile(&cpu)
		select {
		case <-requests:
		case err = <-result:
			running = false
		}
		pprof.StopCPUProfile()
		runtime.GC() // the heap profile is only as recent as the last GC
		failure = errors.Join(failure, pprof.WriteHeapProfile(&heap),
			writeProfile(dir, "cpu", &cpu), writeProfile(dir, "heap", &heap))
		if failure != nil {
			fmt.Fprintln(c.Err, "odradek: --profile:", failure)
		}
	}
	return err
}

// writeProfile replaces a profile atomically.
func writeProfile(dir, kind string, profile *bytes.Buffer) error {
	path := filepath.Join(dir, fmt.Sprintf("%d.%s.pprof", os.Getpid(), kind))
	if err := os.WriteFile(path+".tmp", profile.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
