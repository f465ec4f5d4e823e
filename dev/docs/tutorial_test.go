package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
)

const (
	tutorialPage = "../../docs/start/getting-started.md"
	nodeReady    = "ready after" // in a node's log
	stepTimeout  = 2 * time.Minute
	pollInterval = 200 * time.Millisecond
)

// TestTutorial runs the tutorial's commands in order with the binary in $ODRADEK_BIN, and takes the
// steps that its prose describes. It fails if the page has a command that it does not expect.
func TestTutorial(t *testing.T) {
	u := newTutorial(t)
	u.read(tutorialPage,
		"127.0.0.1:9092", u.address(1),
		"127.0.0.1:9093", u.address(2),
		"127.0.0.1:9094", u.address(3),
	)
	u.next("go install") // $ODRADEK_BIN is its result
	u.followBroker()
	u.followCluster()
	u.followSimulation()
	u.finish()
}

func (u *tutorial) followBroker() {
	serve := u.next("odradek serve") + " --listeners PLAINTEXT://" + u.address(1)
	broker := u.start(serve, nodeReady)
	u.run("test -d odradek-data", "")

	const allRecords = `\A(\d+\n){1000}\z`
	u.run(u.next("topics create"), "")
	u.run(u.next("produce"), "")
	u.run(u.next("topics describe"), `\A(orders\t\d\t1\t.*\n){3}\z`)
	consume := u.next("consume")
	u.run(consume, allRecords)
	u.run(u.next("groups describe"), `(?m)^billing\torders\t\d\t[1-9]\d*\t\d+\t0\t`) // no lag
	u.run(consume, `\A\z`)

	broker.Kill()
	broker = u.start(serve, nodeReady)
	u.run(consume, `\A\z`)
	u.run("odradek consume orders", allRecords)

	u.runIfInstalled("kcat", allRecords)
	u.runIfInstalled("kafka-topics.sh", `(?m)^orders$`)
	suite.NoError(u.t, broker.Stop(syscall.SIGINT, stepTimeout))
}

func (u *tutorial) followCluster() {
	cluster := u.start(fmt.Sprint(u.next("cluster start"), " --port ", u.port), "nodes are listening")
	u.run("test -d odradek-cluster", "")
	u.env = append(u.env, strings.TrimPrefix(u.next("export"), "export "))
	u.run(u.next("topics create"), "")
	u.run(u.next("produce"), "")

	pid, err := strconv.Atoi(u.awaitLog(cluster, `node 2 has PID (\d+)`)[1])
	suite.NoError(u.t, err)
	suite.NoError(u.t, syscall.Kill(pid, syscall.SIGKILL))

	// The columns are topic, partition, leader, epoch, replicas and ISR.
	describe := u.next("topics describe")
	u.awaitOutput(cluster, describe, `\A(orders\t\d\t[13]\t\d+\t\d,\d,\d\t[13],[13]\t.*\n){3}\z`)
	u.run("! "+u.next("cluster health"), `(?m)^2\tfalse\t`)
	count := u.next("consume")
	_, shown, _ := strings.Cut(count, "# prints ")
	u.run(count, `\A\s*`+regexp.QuoteMeta(shown)+`\n\z`)

	restart := u.awaitLog(cluster, `to restart it.*\n\s+(.*)\n`)[1]
	node := u.start(restart, nodeReady)
	u.awaitOutput(node, describe, `\A(orders\t\d\t\d\t\d+\t\d,\d,\d\t\d,\d,\d\t.*\n){3}\z`)
	suite.NoError(u.t, node.Stop(syscall.SIGINT, stepTimeout))
	suite.NoError(u.t, cluster.Stop(syscall.SIGINT, stepTimeout))
}

func (u *tutorial) followSimulation() {
	examples := suite.Must(filepath.Abs("../../examples"))
	suite.NoError(u.t, os.Symlink(examples, filepath.Join(u.dir, "examples")))
	u.run(u.next("sim play"), `truncates 1 record \(b\) from orders-0; it was acknowledged`)
	u.run(u.next("--html"), "pass")
	u.run("test -s run.html", "")
}

// tutorial is the state of a reader's shell.
type tutorial struct {
	t        *testing.T
	commands []string // the page's remaining commands
	dir      string
	env      []string
	port     int // replaces 9092
}

func newTutorial(t *testing.T) *tutorial {
	binary := os.Getenv("ODRADEK_BIN")
	if binary == "" {
		t.Skip("set ODRADEK_BIN to the absolute path of an odradek binary")
	}
	u := &tutorial{t: t, dir: t.TempDir(), port: freeClusterPort(t)}
	bin := t.TempDir()
	suite.NoError(u.t, os.Symlink(binary, filepath.Join(bin, "odradek")))
	_, err := os.Stat(filepath.Join(bin, "odradek"))
	suite.NoError(u.t, err)

	// Nothing else is inherited, so no profile or variable can select another cluster.
	u.env = []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"),
		"HOME=" + u.dir,
		"ODRADEK_BOOTSTRAP=" + u.address(1),
	}
	return u
}

var (
	codeBlock   = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	hostAndPort = regexp.MustCompile(`[\w.]*:\d+`)
)

// read loads a page's commands, and saves each block of properties under the name in its first
// line. It skips output, which is fenced as text. The substitutes are pairs of old and new text.
// They must cover every address, so that no command reaches a server other than the test's.
func (u *tutorial) read(path string, substitutes ...string) {
	page, err := os.ReadFile(path)
	suite.NoError(u.t, err)
	replacer := strings.NewReplacer(substitutes...)
	for _, block := range codeBlock.FindAllStringSubmatch(string(page), -1) {
		language, code := block[1], block[2]
		if language == "text" {
			continue
		}
		for _, found := range hostAndPort.FindAllString(code, -1) {
			if replacer.Replace(found) == found {
				u.t.Fatalf("the test has no substitute for the address %s", found)
			}
		}
		code = replacer.Replace(code)
		switch language {
		case "", "sh":
			lines := strings.FieldsFunc(code, func(r rune) bool { return r == '\n' })
			u.commands = append(u.commands, lines...)
		case "properties":
			comment, _, _ := strings.Cut(code, "\n")
			name := strings.TrimPrefix(comment, "# ")
			suite.NoError(u.t, os.WriteFile(filepath.Join(u.dir, name), []byte(code), 0o600))
		default:
			u.t.Fatalf("the test cannot use a block of %s", language)
		}
	}
}

// finish fails if the page has more commands.
func (u *tutorial) finish() {
	if len(u.commands) > 0 {
		u.t.Errorf("the test does not run these commands of the page: %q", u.commands)
	}
}

func (u *tutorial) address(node int) string { return fmt.Sprint("127.0.0.1:", u.port+node-1) }

// next returns the page's next command, which must contain the text.
func (u *tutorial) next(text string) string {
	u.t.Helper()
	if len(u.commands) == 0 || !strings.Contains(u.commands[0], text) {
		u.t.Fatalf("want a command with %q, but the page continues with %q", text, u.commands)
	}
	line := u.commands[0]
	u.commands = u.commands[1:]
	return line
}

func (u *tutorial) shell(ctx context.Context, line string) *exec.Cmd {
	command := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)
	command.Dir = u.dir
	command.Env = u.env
	command.WaitDelay = 10 * time.Second
	return command
}

// try runs a command, and returns an error unless it succeeds and its stdout matches the pattern.
func (u *tutorial) try(ctx context.Context, line, pattern string) error {
	var stderr strings.Builder
	command := u.shell(ctx, line)
	command.Stderr = &stderr
	stdout, err := command.Output()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s%s", line, err, stdout, &stderr)
	}
	if !regexp.MustCompile(pattern).Match(stdout) {
		return fmt.Errorf("%s: stdout does not match %s\n%s%s", line, pattern, stdout, &stderr)
	}
	return nil
}

func (u *tutorial) run(line, pattern string) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), stepTimeout)
	defer cancel()
	suite.NoError(u.t, u.try(ctx, line, pattern))
}

// runIfInstalled runs the page's next command, which needs a program of another project.
func (u *tutorial) runIfInstalled(program, pattern string) {
	u.t.Helper()
	line := u.next(program)
	if _, err := exec.LookPath(program); err != nil {
		u.t.Logf("not run, because the program is not installed: %s", line)
		return
	}
	u.run(line, pattern)
}

// server is a command that runs in a terminal of its own.
type server struct {
	*process.Process
	logPath string
}

// start runs a server until the test ends, and waits for its log to match the pattern.
func (u *tutorial) start(line, pattern string) server {
	u.t.Helper()
	logPath := filepath.Join(u.t.TempDir(), "log")
	// SIGKILL would orphan the nodes of a cluster.
	options := process.Options{Name: line, LogPath: logPath, OrphanSignal: syscall.SIGTERM}
	started, err := process.Start(u.shell(context.Background(), "exec env "+line), options)
	suite.NoError(u.t, err)
	u.t.Cleanup(func() {
		_ = started.Stop(syscall.SIGTERM, stepTimeout) // it has exited, unless the test has failed
	})
	s := server{started, logPath}
	u.awaitLog(s, pattern)
	return s
}

// awaitLog waits until a server's log matches the pattern, and returns the submatches.
func (u *tutorial) awaitLog(s server, pattern string) (match []string) {
	u.t.Helper()
	err := s.Await(u.t.Context(), pollInterval, stepTimeout, func(context.Context) error {
		log, err := os.ReadFile(s.logPath)
		if err != nil {
			return err
		}
		match = regexp.MustCompile(pattern).FindStringSubmatch(string(log))
		if match == nil {
			return fmt.Errorf("the log does not match %s", pattern)
		}
		return nil
	})
	suite.NoError(u.t, err)
	return match
}

// awaitOutput repeats a command until its stdout matches the pattern, while the server runs.
func (u *tutorial) awaitOutput(s server, line, pattern string) {
	u.t.Helper()
	err := s.Await(u.t.Context(), pollInterval, stepTimeout, func(ctx context.Context) error {
		return u.try(ctx, line, pattern)
	})
	suite.NoError(u.t, err)
}

// freeClusterPort returns a --port for which the client and controller ports of three nodes are
// free. They are below the ephemeral range, so the kernel cannot reassign those of a killed node.
func freeClusterPort(t *testing.T) int {
	for range 100 {
		port := 27000 + rand.IntN(990)
		if canListen(port, port+1, port+2, port+1000, port+1001, port+1002) {
			return port
		}
	}
	t.Fatal("found no free ports for a cluster")
	return 0
}

func canListen(ports ...int) bool {
	for _, port := range ports {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			return false
		}
		listener.Close()
	}
	return true
}
