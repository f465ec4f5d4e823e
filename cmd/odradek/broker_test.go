package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/script"
	"odradek/netio/loopback"
)

// TestAgainstBroker runs the scripts in testdata/broker against a real broker. The format is that
// of TestScripts, and a command may start with "printf 'TEXT' |". Values that vary between runs are
// replaced by placeholders such as ID, TIME, TOOK and DATA.
func TestAgainstBroker(t *testing.T) {
	t.Parallel()
	script.Run(t, "testdata/broker/*.txt", shellFormat, func(t *testing.T, cs script.Commands) {
		t.Parallel()
		b := startTestBroker(t, withoutStore)
		defer b.stop(t)
		b.runScript(t, cs)
	})
}

// withoutStore turns tiered storage off explicitly.
const withoutStore = "--remote.log.storage.system.enable=false"

// withStore gives a broker a store next to its log directory.
const withStore = "--remote.storage.url=file://DATA-remote"

func (b *testBroker) runScript(t *testing.T, commands script.Commands) {
	for c := range commands {
		c.Printf("%s", b.normalize(b.runLine(t, c.Text)))
	}
}

// testBroker is `odradek serve`, run inside the test's process.
type testBroker struct {
	dir     string
	address string
	log     *watchedBuffer
	cancel  context.CancelFunc
	status  chan int
}

func startTestBroker(t testing.TB, settings ...string) *testBroker {
	t.Helper()
	address := loopback.MustFreeAddress(t) // the port stays reserved, so the broker can restart on it
	return startTestBrokerAt(t, filepath.Join(t.TempDir(), "data"), address, settings...)
}

// restartTestBroker starts a stopped broker again with the same directory and address.
func restartTestBroker(t *testing.T, b *testBroker) *testBroker {
	t.Helper()
	return startTestBrokerAt(t, b.dir, b.address)
}

func startTestBrokerAt(t testing.TB, dir, address string, settings ...string) *testBroker {
	t.Helper()
	settings = slices.Clone(settings)
	if i := slices.Index(settings, withStore); i >= 0 {
		settings[i] = strings.Replace(withStore, "DATA", dir, 1)
	}
	// Use one shard to make producer IDs predictable, and no initial rebalance delay so that groups
	// form at once.
	b := startCommand(t, append([]string{"serve", "--listeners", "PLAINTEXT://" + address,
		"--log.dirs", dir, "--shards", "1", "--group.initial.rebalance.delay.ms", "0"}, settings...)...)
	b.dir, b.address = dir, b.awaitLog(t, `listens on PLAINTEXT://(\S+)`)
	return b
}

// startCommand runs a command until it is cancelled or the test ends. Only the fields log, cancel
// and status of the result are set. The test's cleanup waits for the command to exit, because a
// shutdown writes to files in the temporary directory.
func startCommand(t testing.TB, args ...string) *testBroker {
	ctx, cancel := context.WithCancel(context.Background())
	b := &testBroker{cancel: cancel, log: newWatchedBuffer(), status: make(chan int, 1)}
	c := &cli.Console{In: strings.NewReader(""), Out: b.log, Err: b.log,
		Getenv: func(name string) string {
			return map[string]string{"NOTIFY_SOCKET": os.Getenv("NOTIFY_SOCKET")}[name]
		}, Now: time.Now}
	var running sync.WaitGroup
	running.Go(func() { b.status <- run(ctx, args, c) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return b
}

// awaitLog waits until the broker's log matches pattern, and returns the first submatch.
func (b *testBroker) awaitLog(t testing.TB, pattern string) string {
	t.Helper()
	for {
		if match := regexp.MustCompile(pattern).FindStringSubmatch(b.log.String()); match != nil {
			return match[1]
		}
		select {
		case <-b.log.changed:
		case status := <-b.status:
			t.Fatalf("serve exited with status %d: %s", status, b.log.String())
		}
	}
}

// stop interrupts the broker and checks that it shuts down cleanly.
func (b *testBroker) stop(t testing.TB) {
	t.Helper()
	b.cancel()
	status := <-b.status
	if output := b.log.String(); status != cli.ExitOK ||
		!strings.Contains(output, "stopped cleanly") {
		t.Errorf("serve exited with status %d: %s", status, output)
	}
}

func (b *testBroker) runLine(t *testing.T, line string) string {
	stdin := ""
	if text, command, ok := strings.Cut(line, " | "); ok {
		words := splitWords(text)
		if len(words) != 2 || words[0] != "printf" {
			t.Fatalf("script input must come from printf 'TEXT', got %q", text)
		}
		var err error
		if stdin, err = cli.Unescape(words[1]); err != nil {
			t.Fatal(err)
		}
		line = command
	}
	words := splitWords(line)
	terminal := words[0] == "tty"
	if terminal {
		words = words[1:]
	}
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "DATA", b.dir)
	}
	return showRun(runProgramAt(b.address, terminal, stdin, words...))
}

// normalize replaces the values that vary between runs with placeholders.
func (b *testBroker) normalize(text string) string {
	text = strings.ReplaceAll(text, b.dir, "DATA")
	text = strings.ReplaceAll(text, b.address, "HOST:PORT")
	_, port, _ := strings.Cut(b.address, ":")
	for _, r := range []struct{ pattern, with string }{
		{`\b` + port + `\b`, "PORT"},
		{`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`, "TIME"},
		{`\b1[789]\d{11}\b`, "TIME"},
		{`in [0-9.]+(ms|s|µs) \([0-9.]+ [KMG]?i?B/s\)`, "in TOOK"},
		{`(?m)(id |cluster |topicId=|\t|   )[A-Za-z0-9_-]{22}(,|$)`, "${1}ID$2"},
		{`\bodradek-[0-9a-f]{8}-[0-9a-f-]{27}\b`, "MEMBER"},
		{`(\(.*partitions?, .* records?), [0-9.]+ [KM]?i?B\)`, "$1, SIZE)"},
		{`\t\d{9,}\t\d{9,}\t`, "\tROOM\tROOM\t"},
	} {
		text = regexp.MustCompile(r.pattern).ReplaceAllString(text, r.with)
	}
	return text
}

// watchedBuffer is a concurrency-safe buffer that signals each write.
type watchedBuffer struct {
	mutex   sync.Mutex
	bytes   bytes.Buffer
	changed chan struct{}
}

func newWatchedBuffer() *watchedBuffer {
	return &watchedBuffer{changed: make(chan struct{}, 1)}
}

func (w *watchedBuffer) Write(p []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	select {
	case w.changed <- struct{}{}:
	default:
	}
	return w.bytes.Write(p)
}

func (w *watchedBuffer) String() string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.bytes.String()
}
