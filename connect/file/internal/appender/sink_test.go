package appender

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
)

// fixture runs a sink for one partition, in which each record's value equals its offset.
type fixture struct {
	*testing.T
	sink  *sink
	group connect.SinkOffset
	next  int64
}

func newFixture(t *testing.T) *fixture {
	t.Chdir(t.TempDir())
	f := &fixture{T: t, group: connect.SinkOffset{Offset: connect.NoOffset}}
	f.restart()
	t.Cleanup(func() { f.must(f.sink.Close()) })
	return f
}

func (f *fixture) must(errs ...error) {
	if f.Helper(); errors.Join(errs...) != nil {
		f.Fatal(errs)
	}
}

func (f *fixture) restart() {
	if f.sink != nil {
		f.must(f.sink.Close())
	}
	opened, err := Open(&connect.Task{
		Access: connect.UnrestrictedAccess(), Logger: slog.New(slog.DiscardHandler),
		Commit: func(offsets []connect.SinkOffset) error {
			f.group.Offset, f.group.Metadata = offsets[0].Offset, offsets[0].Metadata
			return nil
		},
	}, "out")
	f.must(err)
	f.sink = opened.(*sink)
	offsets := []connect.SinkOffset{f.group}
	f.must(f.sink.Resume(f.Context(), offsets))
	f.next = max(offsets[0].Offset, 0)
}

// writeUntil flushes the records before end without committing them, and checks the file.
func (f *fixture) writeUntil(end int64, want string) {
	f.Helper()
	for ; f.next < end; f.next++ {
		f.must(f.sink.Write(f.Context(), []connect.SinkRecord{{
			Record: connect.Record{Value: data.Value{Data: f.next}},
			Origin: connect.Origin{Offset: f.next},
		}}))
	}
	f.must(f.sink.Flush(f.Context()))
	if got, err := os.ReadFile("out"); string(got) != want {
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
		{"", 0, "1\n2\n3\n"}, {"0\nother", 0, "0\nother\n1\n2\n3\n"},
		{"0\n1\n2\nother\n", 0, "0\n1\n2\nother\n3\n"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			f := newFixture(t)
			f.writeUntil(1, "0\n")
			pending := entry{2, []progress{{Offset: 3, Token: f.group.Metadata}}, []byte("1\n2\n")}
			f.must(f.sink.journal.write(pendingSlot, pending), os.WriteFile("out", []byte(c.file), 0))
			if c.torn > 0 {
				_, err := f.sink.journal.file.WriteAt([]byte{0}, c.torn)
				f.must(err)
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
	f.must(os.Rename("out", "out.1"))
	f.restart()
	f.writeUntil(3, "2\n")

	f.group = connect.SinkOffset{Offset: 1} // an operator rewinds the group's offset
	f.restart()
	f.writeUntil(2, "2\n1\n")

	f.group.TopicID[0]++
	f.restart()
	f.writeUntil(2, "2\n1\n1\n")
}

func TestSecondWriterIsRejected(t *testing.T) {
	_, err := Open(newFixture(t).sink.task, "./out")
	if err == nil || !strings.Contains(err.Error(), "another task") {
		t.Fatal(err)
	}
}
