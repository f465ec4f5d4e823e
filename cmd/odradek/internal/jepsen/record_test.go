package jepsen

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// background is a command that runs while a test injects faults.
type background struct {
	t         *testing.T
	history   string
	interrupt func()
	running   sync.WaitGroup
	output    strings.Builder
	status    int
}

func startCommand(t *testing.T, line, stdin string) *background {
	ctx, cancel := context.WithCancel(t.Context())
	b := &background{t: t, history: filepath.Join(t.TempDir(), "history"), interrupt: cancel}
	c := &cli.Console{In: strings.NewReader(stdin), Out: &b.output, Err: &b.output, Now: time.Now,
		Getenv: func(string) string { return "" }}
	command := Command(c)
	command.SetOut(io.Discard)
	command.SetErr(io.Discard)
	command.SetArgs(append(strings.Fields(line), "--history", b.history))
	b.running.Go(func() { b.status = clierr.Report(c.Err, "jepsen", command.ExecuteContext(ctx)) })
	t.Cleanup(b.running.Wait)
	return b
}

func recordLine(cluster *nodetest.Cluster) string {
	return "record --topic t -p 1 -b " + strings.Join(cluster.Addrs(), ",")
}

func (b *background) written() string {
	text, _ := os.ReadFile(b.history) // it may not exist yet
	return string(text)
}

// awaitRecords waits for more acknowledgements than the history's buffer is likely to hold.
func (b *background) awaitRecords() {
	count := func() int { return strings.Count(b.written(), `"ok","process":"producer-`) }
	before := count()
	suite.Await(b.t, time.Minute, "acknowledgements", func() bool { return count() > before+40 })
}

func (b *background) expect(status int, parts ...string) {
	b.t.Helper()
	b.running.Wait()
	if b.status != status {
		b.t.Fatalf("exit status %d, want %d:\n%s", b.status, status, &b.output)
	}
	clitest.ExpectText(b.t, b.output.String(), parts...)
}

// The old leader is still isolated during the final reads, and must not serve them.
func TestRecordPassesAcrossAFailover(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.StartCluster(t)
	b := startCommand(t, recordLine(cluster), "isolate the leader\r\n\nheal")
	b.awaitRecords()
	cluster.Partition(cluster.Leader("t", 0))
	b.awaitRecords()
	b.interrupt()
	b.expect(0)
	clitest.ExpectText(t, b.written(), `"isolate the leader"`, `"type":"heal"`, "moves from broker")
}

func TestRecordDetectsARolledBackDisk(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t)
	b := startCommand(t, recordLine(cluster), "")
	b.awaitRecords()
	cluster.Stop()
	backup := t.TempDir()
	suite.NoError(t, os.CopyFS(backup, os.DirFS(cluster.Dir(1))))
	cluster.Restart()
	b.awaitRecords()
	cluster.Stop()
	suite.NoError(t, os.RemoveAll(cluster.Dir(1)), os.CopyFS(cluster.Dir(1), os.DirFS(backup)))
	b.interrupt()
	cluster.Restart()
	b.expect(1, "lost-write", "topic t is kept")
}

func TestRecordIsUndecidedWithoutTheCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t)
	b := startCommand(t, recordLine(cluster)+" --final-wait 100ms", "")
	b.awaitRecords()
	cluster.Kill()
	b.interrupt()
	b.expect(3, "the final reads failed")
}

func TestRecordRejections(t *testing.T) {
	line := recordLine(nodetest.Start(t, nodetest.Topic("t", 1)))
	for range 2 { // the first attempt must not delete the topic
		startCommand(t, line, "").expect(1, "topic t already exists")
	}
	for _, flag := range []string{"--acks", "--rate", "--time", "--replicas", "--producers"} {
		startCommand(t, line+" "+flag+" 0", "").expect(2, flag)
	}
}

func TestKillRejectsFlagsThatKafkaCannotHonor(t *testing.T) {
	dir := t.TempDir()
	line := "kill --nodes 3 --binary " + dir
	startCommand(t, line, "").expect(2, "without bin/kafka-server-start.sh")
	for _, name := range []string{"kafka-server-start.sh", "kafka-storage.sh"} {
		suite.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o755))
	}
	startCommand(t, line+" --upgrade-from old", "").expect(2, "--upgrade-from requires")
	startCommand(t, line+" --set log.dirs=x", "").expect(2, "the test chooses log.dirs")
}
