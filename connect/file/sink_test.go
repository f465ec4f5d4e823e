package file

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
)

// fixture runs a sink for one partition, in which each record's value equals its offset.
type fixture struct {
	*testing.T
	sink       *fileSink
	group      connect.SinkOffset
	resumed    connect.SinkOffset
	next       int64
	deployment string
	path       string
	losses     int
}

func newFixture(t *testing.T) *fixture {
	t.Chdir(t.TempDir())
	f := &fixture{T: t, group: connect.SinkOffset{Offset: connect.NoOffset}, deployment: "a",
		path: "out"}
	f.restart()
	t.Cleanup(func() { suite.NoError(f, f.sink.Close()) })
	return f
}

func (f *fixture) restart() {
	f.Helper()
	suite.NoError(f, f.tryRestart())
}

func (f *fixture) tryRestart() error {
	if f.sink != nil {
		suite.NoError(f, f.sink.Close())
	}
	opened, err := openFileSink(&connect.Task{
		Access: connect.UnrestrictedAccess(), Logger: slog.New(slog.DiscardHandler),
		Connector: "c", Deployment: f.deployment,
		OnLoss: func(string, error) { f.losses++ },
		Commit: func(offsets []connect.SinkOffset) error {
			f.group.Offset, f.group.Metadata = offsets[0].Offset, offsets[0].Metadata
			return nil
		},
	}, f.path)
	suite.NoError(f, err)
	f.sink = opened.(*fileSink)
	f.sink.UseWorker(f)
	offsets := []connect.SinkOffset{f.group}
	err = f.sink.Resume(f.Context(), offsets)
	f.resumed, f.next = offsets[0], max(offsets[0].Offset, 0)
	return err
}

func (f *fixture) commit() {
	f.group.Offset = f.next
	offsets, err := f.sink.Checkpoint(f.Context(), []connect.SinkOffset{f.group}, false)
	suite.NoError(f, err)
	f.group = offsets[0]
}

func (f *fixture) shell(script string) {
	f.Helper()
	suite.NoError(f, exec.Command("sh", "-ec", script).Run())
}

// expectHalt checks that each restart halts.
func (f *fixture) expectHalt(cause string) {
	f.Helper()
	for range 2 {
		if err := f.tryRestart(); !errors.As(err, new(*connect.HaltError)) ||
			!strings.Contains(err.Error(), cause) {
			f.Fatalf("got %v, want a halt with %q", err, cause)
		}
	}
}

// interrupt leaves the journal as after a crash while the records 1 and 2 were appended.
func (f *fixture) interrupt() {
	f.writeUntil(1, "0\n")
	e := f.sink.last
	e.Position, e.text = 2, []byte("1\n2\n")
	e.Offsets = []progress{{Offset: 3, Token: e.Offsets[0].Token}}
	suite.NoError(f, f.sink.journal.write(pendingSlot, e))
}

// writeUntil flushes the records before end without committing them, and checks the file.
func (f *fixture) writeUntil(end int64, want string) {
	f.Helper()
	for ; f.next < end; f.next++ {
		suite.NoError(f, f.sink.Write(f.Context(), []connect.SinkRecord{{
			Record: connect.Record{Value: data.Value{Data: f.next}},
			Origin: connect.Origin{Offset: f.next, Time: time.UnixMilli(100 + f.next)},
		}}))
	}
	suite.NoError(f, f.sink.Flush(f.Context()))
	if got, err := os.ReadFile(f.path); string(got) != want {
		f.Fatalf("got %q, %v, want %q", got, err, want)
	}
}

func TestCrashDuringAppend(t *testing.T) {
	const whole = "0\n1\n2\n3\n"
	for _, c := range []struct {
		file string
		torn int64 // the journal byte to corrupt, or 0 for none
		want string
	}{
		{"0\n", pendingSlot + 20, whole}, {"0\n", 0, whole}, {"0\n1", 0, whole},
		{"0\n1\n", 0, whole}, {"0\n1\n2\n", 0, whole}, {"0\n1\n2\n", doneSlot + 20, whole},
		{"0\n1\n2\nother\n", 0, "0\n1\n2\nother\n3\n"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			f := newFixture(t)
			f.interrupt()
			suite.NoError(f, os.WriteFile("out", []byte(c.file), 0))
			if c.torn > 0 {
				_, err := f.sink.journal.file.WriteAt([]byte{0}, c.torn)
				suite.NoError(f, err)
			}
			f.restart()
			f.restart()
			f.writeUntil(4, c.want)
		})
	}
}

func TestJournalAppliesOnlyToItsOwnOffsets(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(2, "0\n1\n")
	suite.NoError(f, os.Rename("out", "out.1"))
	f.restart()
	f.writeUntil(3, "2\n")

	f.group = connect.SinkOffset{Offset: 1} // an operator rewinds the group's offset
	f.restart()
	f.writeUntil(2, "2\n1\n")

	f.group.TopicID[0]++ // the topic gets its first ID
	f.restart()
	f.writeUntil(2, "2\n1\n1\n")

	f.group.TopicID[0]++ // the topic is recreated
	f.restart()
	f.writeUntil(1, "2\n1\n1\n0\n")
}

func TestSecondWriterIsRejected(t *testing.T) {
	_, err := openFileSink(newFixture(t).sink.task, "./out")
	if err == nil || !strings.Contains(err.Error(), "another task") {
		t.Fatal(err)
	}
}

func TestFileChangedAfterCrash(t *testing.T) {
	for script, want := range map[string]string{
		"mv out out.1": "1\n2\n3\n", `printf '1\n2' >>out; mv out out.1; gzip out.1`: "2\n3\n",
		`printf '1\n2\n' >>out; cp out out.1; : >out`: "3\n", ": >out": "", "echo other >>out": "",
	} {
		t.Run(script, func(t *testing.T) {
			f := newFixture(t)
			f.interrupt()
			if f.shell(script); want == "" {
				f.expectHalt("interrupted append")
				f.shell("rm out .out.journal")
				want = "0\n1\n2\n3\n"
			}
			f.restart()
			f.restart()
			f.writeUntil(4, want)
		})
	}
}

func TestRestoredOrReplacedFiles(t *testing.T) {
	suite.LongOnly(t)
	const whole, halts = "0\n1\n2\n", ""
	for script, want := range map[string]string{
		"cp 1/out 1/.out.journal .": whole, "cp 0/out 0/.out.journal .": whole,
		"cp 1/.out.journal .": whole, "rm .out.journal": whole, "echo x >.out.journal": whole,
		"cp out x; mv x out": whole, "echo x >>out": "0\n1\nx\n2\n",
		"mv out out.1; echo header >out": "header\n2\n", ": >out": "2\n", "rm out .out.journal": "2\n",
		"mv out out.bak; cp 1/out .": halts, "mv out out.bak; cp 1/out 1/.out.journal .": whole,
		"cp 1/out .": halts, "echo something else >out": halts, "cp 1/out .; rm .out.journal": halts,
		"echo 2 >>out; rm .out.journal": halts, "echo 2 >>out; cp 1/.out.journal .": halts,
	} {
		t.Run(script, func(t *testing.T) {
			f := newFixture(t)
			for i := range int64(2) {
				f.shell(fmt.Sprintf("mkdir %d; cp out .out.journal %[1]d", i))
				f.writeUntil(i+1, whole[:2*i+2])
				f.commit()
			}
			if f.shell(script); want == halts {
				f.expectHalt("move it and .out.journal away")
				f.shell("rm out .out.journal")
				want = "2\n"
			}
			f.restart()
			f.restart()
			f.writeUntil(3, want)
		})
	}
}

func TestChangesWhileRunning(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(1, "0\n")
	f.shell("rm .out.journal")
	f.writeUntil(2, "0\n1\n")
	f.restart()
	f.writeUntil(3, "0\n1\n2\n")
	if f.shell("echo 0 >out"); f.sink.Flush(t.Context()) == nil {
		t.Fatal("the restore was not noticed")
	}
	f.expectHalt("lacks the last records")
}

func TestSecondDeployment(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(1, "0\n")
	f.deployment = "moved with its consumer group"
	f.restart()
	f.deployment, f.group = "another cluster", connect.SinkOffset{Offset: connect.NoOffset}
	f.expectHalt("another cluster")
	f.shell("rm .out.journal")
	f.restart()
	f.writeUntil(1, "0\n0\n")
}

func TestJournalKeepsUnassignedPartitions(t *testing.T) {
	f := newFixture(t)
	other := progress{Topic: "failed", Offset: 7, Token: "t"}
	suite.NoError(f, f.sink.journal.finish(entry{Offsets: []progress{other}}))
	f.restart()
	f.writeUntil(1, "0\n")
	if f.restart(); f.sink.last.byPartition()[other.partition()] != other {
		t.Fatal(f.sink.last)
	}
}

func TestJournalWithoutVersionIsAdopted(t *testing.T) {
	f := newFixture(t)
	f.group.Offset, f.group.Metadata = 0, strings.Repeat("0", 32)+"/TOKEN"
	f.shell("echo 0 >out")
	offsets := []progress{{Offset: 1, Token: f.group.Metadata}}
	suite.NoError(f, f.sink.journal.finish(entry{Offsets: offsets}))
	f.restart()
	f.shell("echo x >out")
	f.expectHalt("lacks the last records")
	f.shell("echo 0 >out")
	f.restart()
	f.writeUntil(2, "0\n1\n")
}

func TestRepeatedHeaderIsNotARestore(t *testing.T) {
	f := newFixture(t)
	for i := range int64(3) {
		f.shell("mv out out.1; echo header >out")
		f.writeUntil(i+1, fmt.Sprintf("header\n%d\n", i))
		f.restart()
	}
}

func TestPathChangesToAnExistingFile(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(1, "0\n")
	f.commit()
	f.shell("echo header >other")
	f.path = "other"
	f.restart()
	f.restart()
	f.writeUntil(2, "header\n1\n")
}

func TestJournalOfAnEarlierReleaseHasAStampedToken(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(1, "0\n")
	f.commit()
	f.writeUntil(2, "0\n1\n")
	f.shell("echo 2 >>out")
	offsets := []progress{{Offset: 3, Token: f.group.Metadata + "\n\t"}}
	suite.NoError(f, f.sink.journal.finish(entry{Offsets: offsets}))
	f.restart()
	f.writeUntil(4, "0\n1\n2\n3\n")
}

func FuzzReceipt(f *testing.F) {
	f.Add("00/a/b 1 2 3 4 ff ee")
	f.Fuzz(func(t *testing.T, metadata string) {
		if r := decodeReceipt(metadata); r.token != metadata && decodeReceipt(r.encode()) != r {
			t.Fatalf("%+v changes when it is stored", r)
		}
	})
}

func TestResumeNamesTheLastRecord(t *testing.T) {
	f := newFixture(t)
	f.writeUntil(2, "0\n1\n")
	for range 2 {
		if f.restart(); f.resumed.LastOffset != 1 || f.resumed.LastTime.UnixMilli() != 101 {
			t.Fatalf("got offset %d at %v", f.resumed.LastOffset, f.resumed.LastTime)
		}
	}
}

func (f *fixture) Witness(_ connect.TopicPartition, next int64) string { return fmt.Sprint(next) }

func (f *fixture) GapEnd(connect.TopicPartition) int64 { return 0 }

func (f *fixture) LogStart(connect.TopicPartition) (int64, error) { return 0, nil }

func TestJournalHasTheEvidenceOfAnUncommittedAppend(t *testing.T) {
	f, p := newFixture(t), connect.TopicPartition{}
	f.writeUntil(1, "0\n")
	f.commit()
	f.writeUntil(2, "0\n1\n")
	f.restart()
	if got := f.sink.StoredWitness(p); got != "2" {
		t.Errorf("got the witness %q", got)
	}
	f.group = connect.SinkOffset{Offset: 2}
	f.restart()
	if got := f.sink.StoredWitness(p); got != "" {
		t.Errorf("an altered offset has the witness %q", got)
	}
}
