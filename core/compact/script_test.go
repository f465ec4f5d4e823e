package compact_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/compact"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// Each script in testdata builds a log and compacts it. The log is printed after each pass. The
// commands are:
//
//	batch OPTIONS a=1 b -=x    appends a batch: a has a value, b is a tombstone, and
//	                           x has no key. Options: pid:N seq:N codec:NAME at:TIME
//	                           appended:TIME txn
//	marker commit|abort pid:N  appends a marker
//	pass OPTIONS               compacts: from:OFFSET end:OFFSET now:TIME keep:MS
//	                           keys:N bounds the map, stays:OFFSET keeps that batch
func TestScripts(t *testing.T) {
	format := script.Format{Indent: "\t", Assign: ":"}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		l := &scriptedLog{}
		for c := range commands {
			l.run(c)
		}
	})
}

type scriptedLog struct {
	batches []batch.Batch
	// aborted is the log's index of aborted transactions.
	aborted []compact.Aborted
}

func (l *scriptedLog) end() kafka.Offset {
	if len(l.batches) == 0 {
		return 0
	}
	return l.batches[len(l.batches)-1].NextOffset()
}

func (l *scriptedLog) run(c *script.Command) {
	switch c.Name {
	case "batch":
		l.append(c)
	case "marker":
		kind := map[string]batch.ControlType{"commit": batch.Commit, "abort": batch.Abort}[c.Arg(0)]
		b := batch.BuildMarker(kind, batch.TransactionMarker{CoordinatorEpoch: 7},
			kafka.ProducerID(c.IntOption("pid", 0)), 0, kafka.Timestamp(c.IntOption("at", 0)))
		b.SetBaseOffset(l.end())
		if kind == batch.Abort {
			l.noteAborted(b)
		}
		l.batches = append(l.batches, b)
	case "pass":
		l.pass(c)
	default:
		c.Fatalf("unknown command")
	}
}

// noteAborted adds the transaction that marker aborts to the index, if it has any batches.
func (l *scriptedLog) noteAborted(marker batch.Batch) {
	first := kafka.NoOffset
	for _, b := range slices.Backward(l.batches) {
		if b.ProducerID() == marker.ProducerID() && b.IsTransactional() {
			if b.IsControl() {
				break
			}
			first = b.BaseOffset()
		}
	}
	if first >= 0 {
		l.aborted = append(l.aborted, compact.Aborted{Producer: marker.ProducerID(),
			First: first, Last: marker.LastOffset()})
	}
}

func (l *scriptedLog) append(c *script.Command) {
	b := batch.NewBuilder().At(l.end(), 3)
	if pid, ok := c.Lookup("pid"); ok {
		b.Producer(kafka.ProducerID(c.ParseInt(pid)), 0, kafka.Sequence(c.IntOption("seq", 0)))
	}
	if codec, ok := c.Lookup("codec"); ok {
		parsed, err := batch.ParseCodec(codec)
		if err != nil {
			c.Fatalf("%v", err)
		}
		b.Compress(parsed, batch.DefaultLevel)
	}
	at, appended := c.IntOption("at", 0), c.IntOption("appended", -1)
	for _, record := range c.Rest() {
		if record == "txn" {
			b.Transactional()
			continue
		}
		key, value, valued := strings.Cut(record, "=")
		var k, v []byte
		if key != "-" {
			k = []byte(key)
		}
		if valued {
			v = []byte(value)
		}
		b.Append(kafka.Timestamp(at), k, v)
		at++
	}
	built := b.Build()
	if appended >= 0 {
		built.SetMaxTimestamp(batch.LogAppendTime, kafka.Timestamp(appended))
	}
	l.batches = append(l.batches, built)
}

func (l *scriptedLog) pass(c *script.Command) {
	from := kafka.Offset(c.IntOption("from", 0))
	end := kafka.Offset(c.IntOption("end", int(l.end())))
	keys := compact.NewKeyMap(int64(c.IntOption("keys", 100))*16*2, 500_000)
	keys.Reset(compact.Secret{Low: 1, High: 2}, from, end)
	work := new(compact.Work)
	var mapped compact.Transactions
	mapped.Expect(l.aborted)
	for _, b := range l.batches {
		if b.IsControl() {
			mapped.Marker(b)
			continue
		}
		if mapped.Data(b) {
			continue
		}
		if b.NextOffset() <= from || b.BaseOffset() >= end {
			continue
		}
		noted, err := keys.Note(b, from, end, work)
		if err != nil {
			c.Fatalf("%v", err)
		}
		if noted < min(b.NextOffset(), end) {
			end = noted
			c.Printf("the map is full: as far as %d", end)
			break
		}
	}
	thin := compact.Thinning{Keys: keys, End: end, Now: kafka.Timestamp(c.IntOption("now", 0)),
		DeleteRetentionMs: int64(c.IntOption("keep", 0)), Work: work}
	thin.Transactions.Expect(l.aborted)
	var left []batch.Batch
	for _, b := range l.batches {
		thinned, err := thin.Batch(b, int(b.BaseOffset()) == c.IntOption("stays", -1))
		if err != nil {
			c.Fatalf("%v", err)
		}
		if thinned == nil {
			continue
		}
		if err := thinned.Check(); err != nil {
			c.Fatalf("%v", err)
		}
		left = append(left, slices.Clone(thinned))
		c.Printf("%s", formatBatch(thinned))
	}
	l.batches, l.aborted = left, thin.Left
	for _, a := range l.aborted {
		c.Printf("aborted: pid %d %d..%d", a.Producer, a.First, a.Last)
	}
	s := thin.Stats
	c.Printf("%d of %d records kept, %d without a key", s.RecordsKept, s.RecordsRead, s.Keyless)
}

// formatBatch formats a batch as one line.
func formatBatch(b batch.Batch) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%d..%d epoch %d max %d", b.BaseOffset(), b.LastOffset(), b.LeaderEpoch(),
		b.MaxTimestamp())
	if b.TimestampType() == batch.LogAppendTime {
		out.WriteString(" appended")
	}
	if b.ProducerID() >= 0 {
		fmt.Fprintf(&out, " pid %d seq %d..%d", b.ProducerID(), b.BaseSequence(), b.LastSequence())
	}
	if b.Codec() != batch.Uncompressed {
		fmt.Fprintf(&out, " %v", b.Codec())
	}
	if horizon, ok := b.DeleteHorizon(); ok {
		fmt.Fprintf(&out, " horizon %d", horizon)
	}
	if b.IsTransactional() {
		out.WriteString(" txn")
	}
	out.WriteString(" |")
	records := b.Records(batch.Limits{})
	for records.Next() {
		r := records.Record()
		if b.IsControl() {
			kind, _ := batch.ReadControl(r)
			fmt.Fprintf(&out, " %d:%s", b.Offset(r), []string{"ABORT", "COMMIT"}[kind])
			continue
		}
		key, value := "-", ""
		if r.Key != nil {
			key = string(r.Key)
		}
		if r.Value != nil {
			value = "=" + string(r.Value)
		}
		fmt.Fprintf(&out, " %d:%s%s@%d", b.Offset(r), key, value, b.Timestamp(r))
	}
	return out.String()
}
