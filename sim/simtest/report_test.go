package simtest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

// failingOutput runs body as the current test of another process, where it must fail. It returns
// the output and the timelines.
func failingOutput(t *testing.T, body func()) (output string, timelines []string) {
	const variable = "SIMTEST_CHILD"
	if os.Getenv(variable) != "" {
		body()
		t.SkipNow()
	}
	dir := t.TempDir()
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.timeout=5m",
		"-test.run=^"+regexp.QuoteMeta(t.Name())+"$")
	command.Env = append(os.Environ(), variable+"=1", "TMPDIR="+dir, "TMP="+dir)
	text, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != 1 {
		t.Fatalf("got %v, want a failed test:\n%s", err, text)
	}
	return string(text), suite.Must(filepath.Glob(filepath.Join(dir, "*.html")))
}

func TestRunReportsAViolation(t *testing.T) {
	output, timelines := failingOutput(t, func() {
		Run(t, once("kill app before produce for 100ms"), func(c *Cluster) error {
			return c.Check(copier(true))
		})
	})
	if len(timelines) != 1 {
		t.Fatalf("timelines: %v\n%s", timelines, output)
	}
	expectText(t, output, "seed 1: fail", "What happened to record", "timeline: "+timelines[0],
		"ODRADEK_SEED=1 go ", "-run '^TestRunReportsAViolation$'")
	expectText(t, string(suite.Must(os.ReadFile(timelines[0]))), "app-1", "resumes at offset 1")
}

func TestRunReportsAFailedT(t *testing.T) {
	for name, fail := range map[string]func(*testing.T, ...any){
		"Error": (*testing.T).Error,
		"Fatal": (*testing.T).Fatal,
	} {
		t.Run(name, func(t *testing.T) {
			output, _ := failingOutput(t, func() {
				Run(t, Config{Nodes: 1}, func(c *Cluster) error {
					if c.Seed() == 2 {
						fail(t, "wrong total")
					}
					return nil
				})
			})
			expectText(t, output, "wrong total", "seed 2: fail", "ODRADEK_SEED=2 ", "simtest-seed-2-")
		})
	}
}

func TestFindRejectsAnInconclusiveRun(t *testing.T) {
	output, timelines := failingOutput(t, func() {
		Find(t, once(), func(c *Cluster) error {
			c.Inject("explode")
			return errors.New("wrong total")
		})
	})
	expectText(t, output, "seed 1: inconclusive", "invalid fault", "wrong total")
	if timelines != nil {
		t.Errorf("Find wrote %v", timelines)
	}
}

func TestWatchdog(t *testing.T) {
	for cause, block := range map[string]func(*testing.T){
		"busy loop": func(*testing.T) {
			for start := time.Now(); time.Since(start) < time.Second; {
			}
		},
		"from outside the synctest bubble": func(t *testing.T) { <-t.Context().Done() },
		"real network or a system call": func(*testing.T) {
			reader, writer, err := os.Pipe()
			suite.MustSucceed(err)
			defer writer.Close()
			reader.Read(make([]byte, 1))
		},
		"waiting for a mutex": func(*testing.T) {
			var mu sync.Mutex
			mu.Lock()
			time.AfterFunc(time.Second, mu.Unlock)
			mu.Lock()
		},
	} {
		t.Run(cause, func(t *testing.T) {
			if cause != "waiting for a mutex" {
				suite.LongOnly(t)
			}
			if isSeeded() && cause == "waiting for a mutex" {
				t.Skip("a mutex does not stop time on the seeded runtime")
			}
			output, _ := failingOutput(t, func() {
				Run(t, Config{Nodes: 1, Watchdog: 600 * time.Millisecond}, func(*Cluster) error {
					block(t)
					select {}
				})
			})
			expectText(t, output, "virtual time is stuck", cause, "TestWatchdog.func", "ODRADEK_SEED=1 ")
		})
	}
}
