package tail

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

// TestLogrotate scans continuously while the real program rotates, so that its steps also fall
// within scans. No scan spans two rotations: the second could reuse an inode between the scan's
// stat and its open, and the generations would then be read out of order.
func TestLogrotate(t *testing.T) {
	if !testserver.Enabled() {
		t.Skip("needs logrotate; run `make connectors` or set ODRADEK_TEST_SERVERS=1")
	}
	for _, directives := range []string{
		"create", "nocreate\ncompress", "create\ncompress\ndelaycompress", "copytruncate",
		"copytruncate\ncompress", "create\nextension .log\ncompress", "renamecopy",
		"copy", "copy\ncompress",
		"create\ncompress\nolddir old\ncreateolddir",
	} {
		for _, pattern := range []string{"d/a.log", "d/*"} {
			t.Run(directives+","+pattern, func(t *testing.T) { checkLogrotate(t, directives, pattern) })
		}
	}
}

func checkLogrotate(t *testing.T, directives, pattern string) {
	const rotations, linesEach = 15, 50
	dir := t.TempDir()
	t.Chdir(dir)
	f := newFixture(t, pattern)
	defer f.stop()
	f.options.BatchSize, f.options.RotatedPaths = 20, []string{"old"}
	f.write("config", fmt.Sprintf("%q {\nrotate 20\n%s\n}\n", dir+"/d/a.log", directives), 0)
	f.run("sh mkdir -m 700 d && touch d/a.log; expect", false)
	scans := 0
	for i := range rotations {
		writer := exec.CommandContext(t.Context(), "sh", "-ec", fmt.Sprintf(`echo header >>d/a.log
			sleep 0.01; seq -f %d.%%g %d >>d/a.log; logrotate -f -s state config`, i+1, linesEach))
		writer.Stderr = os.Stderr
		done := make(chan error, 1)
		go func() { done <- writer.Run() }()
		for ; len(done) == 0; scans++ {
			f.clock = time.Now()
			f.scan()
			f.read()
			if scans%7 == 0 {
				f.stop()
			}
		}
		suite.NoError(f, <-done)
	}
	var want []string
	for i := range rotations {
		want = append(want, "header")
		for j := range linesEach {
			want = append(want, fmt.Sprint(i+1, ".", j+1))
		}
	}
	f.run("wait; lost 0", false)
	f.expect(want...)
}
