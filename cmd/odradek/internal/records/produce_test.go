package records

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/cmd/odradek/internal/connection"
)

func TestParseLine(t *testing.T) {
	type want struct{ key, value string }
	null := "<null>"
	show := func(b []byte) string {
		if b == nil {
			return null
		}
		return string(b)
	}
	for _, c := range []struct {
		separator, null, line string
		want                  want
		wrong                 bool
	}{
		{line: "a:b", want: want{null, "a:b"}},
		{line: "", want: want{null, ""}},
		{separator: ":", line: "a:b:c", want: want{"a", "b:c"}},
		{separator: ":", line: ":", want: want{"", ""}},
		{separator: ":", line: "a", wrong: true},
		{separator: `\t`, line: "a\tb", want: want{"a", "b"}},
		{separator: ":", null: "NULL", line: "NULL:NULL", want: want{null, null}},
		{separator: ":", null: "NULL", line: "NULLS:", want: want{"NULLS", ""}},
		{null: "NULL", line: "NULL", want: want{null, null}},
	} {
		parser, err := (&produce{separator: c.separator, null: c.null, delimiter: `\n`}).newParser()
		if err != nil {
			t.Fatal(err)
		}
		var record kgo.Record
		err = parser.parse([]byte(c.line), &record)
		got := want{show(record.Key), show(record.Value)}
		if (err != nil) != c.wrong || !c.wrong && got != c.want {
			t.Errorf("%q: got %v, %v, want %v", c.line, got, err, c.want)
		}
	}
}

func TestRecordLargerThanTheBufferFails(t *testing.T) {
	client, err := kgo.NewClient(kgo.SeedBrokers(clitest.SilentListener(t).Addr().String()),
		kgo.MaxBufferedBytes(1), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	parser, err := (&produce{delimiter: `\n`}).newParser()
	if err != nil {
		t.Fatal(err)
	}
	w := &writer{client: client, parser: parser}
	err = errors.Join(w.send(input{ReadCloser: io.NopCloser(strings.NewReader("large"))}),
		w.awaitPromises(t.Context()))
	if err != nil || !errors.Is(w.failed, kerr.MessageTooLarge) {
		t.Errorf("got %v, and %v for the record", err, w.failed)
	}
	// The failure also ends the wait for more input, as from tail -F.
	idle, _ := io.Pipe()
	defer idle.Close()
	w.outage, w.progress = &connection.Monitor{}, cli.NewProgress(&cli.Console{Now: time.Now})
	if err := w.run(t.Context(), []input{{ReadCloser: idle}}); !errors.Is(err, kerr.MessageTooLarge) {
		t.Errorf("with idle input: got %v", err)
	}
}

func TestSummaries(t *testing.T) {
	now := time.UnixMilli(0)
	w := &writer{topic: "orders", now: func() time.Time { return now.Add(2 * time.Second) },
		started: now, written: map[int32]*span{}}
	s := newSlab(w, input{})
	s.lines[2] = 3
	for i, offset := range []int64{10, 11} {
		s.records[i] = kgo.Record{Value: []byte("12345"), Offset: offset}
		s.promise(&s.records[i], nil)
	}
	want := "2 records (10 B) written to orders, partition 0 offsets 10 to 11, in 2s (5 B/s)"
	if got := w.summary(nil); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.promise(&s.records[2], kerr.MessageTooLarge)
	if w.failed == nil || !strings.HasPrefix(w.failed.Error(), "line 3 (0 B): ") || !w.stopped() {
		t.Errorf("got %v", w.failed)
	}
	if got := clierr.Format(w.failed); !strings.Contains(got, "\nhint: raise max.message.bytes") {
		t.Errorf("got %q", got)
	}
	if got := w.summary(cli.ErrInterrupted); got != "interrupted: "+want {
		t.Errorf("got %q", got)
	}
}
