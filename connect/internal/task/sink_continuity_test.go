package task

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/core/protocol/ancestry"
	"odradek/dev/testkit/suite"
)

// scriptedLog is a partition with one character per offset: a record whose timestamp is that
// character, a marker (|), or an offset that is compacted (.), expired (_) or unreadable (?).
type scriptedLog struct {
	gateway.Gateway
	gateway.Reader
	text     string
	epochEnd int64
	losses   []ancestry.Loss
	offset   int64
	now      time.Time
}

func (l *scriptedLog) Close()                                   {}
func (l *scriptedLog) Now() time.Time                           { return l.now }
func (l *scriptedLog) Assign(_ gateway.TopicPartition, o int64) { l.offset = o }

func (l *scriptedLog) first(test func(byte) bool) int64 {
	if i := slices.IndexFunc([]byte(l.text), test); i >= 0 {
		return int64(i)
	}
	return int64(len(l.text))
}

func (l *scriptedLog) Lag(gateway.TopicPartition) (int64, bool) {
	return 0, l.offset == int64(len(l.text))
}

func (l *scriptedLog) EpochEnd(gateway.TopicPartition, int32) (int64, error) {
	return l.epochEnd, nil
}

func (l *scriptedLog) OffsetsAt(millis int64, _ []gateway.TopicPartition) ([]int64, error) {
	return []int64{l.first(func(c byte) bool { return int64(c) >= millis })}, nil
}

func (l *scriptedLog) ListOffsets(b gateway.Boundary, _ []gateway.TopicPartition) ([]int64, error) {
	return []int64{l.first(func(c byte) bool { return b == gateway.LogStartOffset && c != '_' })}, nil
}

func (l *scriptedLog) DescribeAncestry([]string) (ancestry.Report, error) {
	return ancestry.Report{Topics: []ancestry.Topic{{Losses: l.losses}}}, nil
}

func (l *scriptedLog) DescribeConfigs([]string) ([][]gateway.TopicConfig, error) {
	return [][]gateway.TopicConfig{{{Name: "delete.retention.ms", Value: "60000"}}}, nil
}

func (l *scriptedLog) next() []gateway.Batch {
	l.now = l.now.Add(reviewInterval / 2)
	text := l.text + "?________"
	var b gateway.Batch
	for text[l.offset] == '.' {
		l.offset++
		b.GapEnd = l.offset
	}
	switch c := text[l.offset]; c {
	case '?':
		return nil
	case '_':
		b.Err = gateway.ErrOffsetOutOfRange
	case '|':
	default:
		b.Records = []gateway.Record{{Offset: l.offset, Timestamp: int64(c), Value: []byte{c}}}
	}
	l.offset++
	b.Next = l.offset
	return []gateway.Batch{b}
}

func (l *scriptedLog) session(c *continuity, position int64) *sinkSession {
	r := &runner{gateway: l}
	r.Task.Logger = slog.New(slog.DiscardHandler)
	return &sinkSession{sinkRunner: &sinkRunner{runner: r, group: &membership{}}, reader: l,
		partitions: []gateway.TopicPartition{{}}, positions: []connect.SinkOffset{{Offset: position}},
		continuities:    map[gateway.TopicPartition]*continuity{{}: c},
		tombstoneMillis: map[string]int64{}}
}

// consume returns the records that a sink receives from a position on.
func (l *scriptedLog) consume(c *continuity, position int64) (received string) {
	s := l.session(c, position)
	s.read(s.partitions[0])
	for range 20*stallsMax + 2*len(l.text) {
		for _, b := range suite.Must(s.screen(l.next())) {
			if errors.Is(b.Err, errDiverged) {
				return received + "HALT"
			}
			for _, record := range b.Records {
				received += string(record.Value)
			}
			s.positions[0].Offset = b.Next
		}
	}
	return received
}

func TestContinuity(t *testing.T) {
	recovery := []ancestry.Loss{{Start: 3, End: 7, Tail: true}}
	for name, c := range map[string]struct {
		text               string
		epochEnd, position int64
		losses             []ancestry.Loss
		want               string
	}{
		"unchanged":               {"a|cd|ef", 7, 5, nil, "ef"},
		"target behind":           {"a|cd|ef", 7, 2, nil, "cdef"},
		"target ahead":            {"a|cd|efg", 8, 7, nil, "g"},
		"marker written again":    {"a|cd|ef", 4, 5, nil, "ef"},
		"compacted":               {"a|c..ef", 7, 5, nil, "ef"},
		"expired":                 {"_____ef", 7, 5, nil, "ef"},
		"unreadable":              {"?????ef", 7, 5, nil, "ef"},
		"recovered":               {"a|c....e", 3, 5, recovery, "e"},
		"another record":          {"a|cb|ef", 7, 5, nil, "HALT"},
		"same last record":        {"a|bd|ef", 7, 5, nil, "HALT"},
		"same but for a marker":   {"a||d|ef", 7, 5, nil, "HALT"},
		"earlier one compacted":   {"a|.d|ef", 7, 5, nil, "ef"},
		"earlier one expired":     {"__cd|ef", 7, 5, nil, "ef"},
		"earlier one unreadable":  {"??cd|ef", 7, 5, nil, "ef"},
		"marker for a record":     {"a|c||ef", 7, 5, nil, "HALT"},
		"record for a marker":     {"a|cdbef", 7, 5, nil, "HALT"},
		"record after the start":  {"____bef", 7, 5, nil, "HALT"},
		"ends at the record":      {"a|c", 3, 5, nil, "HALT"},
		"ends within an intent":   {"a|", 2, 2, nil, "HALT"},
		"election and compaction": {"a|b..ef", 2, 5, nil, "HALT"},
		"restore and compaction":  {"a|x..yz", 7, 5, nil, "HALT"},
		"election and unreadable": {"?????ef", 2, 5, nil, "HALT"},
	} {
		var state continuity
		(&scriptedLog{text: "a|cd|"}).consume(&state, 0)
		log := &scriptedLog{text: c.text, epochEnd: c.epochEnd, losses: c.losses}
		if got := log.consume(&state, c.position); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWitnessBelongsToItsTopicAndOffset(t *testing.T) {
	id, want := [16]byte{1}, witness{Last: 4, Next: 5, Checksum: 6}
	fresh := upToDateAt(time.UnixMilli(7)).under(0)
	for _, metadata := range []string{"", "[3] ", fmt.Sprintf("%x", id)} {
		plain := stamp{topicID: id}.encode(metadata)
		o := gateway.Offset{Offset: 5, Metadata: plain}
		o.Metadata, _ = want.insert(fresh, id, o)
		marked := lossMark{losses: 1}.insert(o.Metadata)
		before, _ := decodeStamp(plain)
		if after, _ := decodeStamp(marked); after != before {
			t.Errorf("the stamp %v becomes %v", before, after)
		}
		_, o.Metadata = cutMark(marked)
		expect := func(id [16]byte, want witness) {
			got, f, rest := cutWitness(id, o)
			if got != want || rest != plain || (f == fresh) != (want.Next > 0) {
				t.Errorf("%q decodes to %v, %v and %q", plain, got, f, rest)
			}
		}
		expect(id, want)
		expect([16]byte{2}, witness{})
		o.Offset++
		expect(id, witness{})
	}
}

func TestWitnessOfVersion06HasNoFreshness(t *testing.T) {
	id, want := [16]byte{1}, witness{Next: 5}
	stamped := stamp{topicID: id}.encode("")
	o := gateway.Offset{Offset: 5, Metadata: "[3]" + encodeDigits(want.encode(id, 5)) + stamped}
	if got, f, rest := cutWitness(id, o); got != want || f != (freshness{}) || rest != "[3]"+stamped {
		t.Errorf("got %v, %v and %q", got, f, rest)
	}
}

func TestFreshnessWithoutARetentionIsRead(t *testing.T) {
	stored := encodeDigits([]byte("fres\x00\x00\x00\x00\x00\x00\x00\x07\x00"))
	for _, metadata := range []string{"", "[3]", strings.Repeat(" ", 100)} {
		f, rest := cutFreshness(metadata + stored)
		if f != upToDateAt(time.UnixMilli(7)) || rest != metadata {
			t.Errorf("after %q: got %v and %q", metadata, f, rest)
		}
	}
}

// keeper is a sink whose target has a witness.
type keeper struct {
	connect.Sink
	extension.EvidenceKeeper
	witness string
}

func (k keeper) StoredWitness(connect.TopicPartition) string { return k.witness }

func TestTargetAheadOfTheGroupIsComparedByItsWitness(t *testing.T) {
	written := &scriptedLog{text: "axbc"} // with timestamps that are out of order
	var read continuity
	written.consume(&read, 0)
	target := keeper{witness: written.session(&read, 4).Witness(connect.TopicPartition{}, 4)}
	for text, want := range map[string]string{
		"axbce": "e", "axb.e": "e", "axbde": "HALT", "ay..z": "HALT", "ax": "HALT",
	} {
		var group continuity
		(&scriptedLog{text: "a"}).consume(&group, 0)
		log := &scriptedLog{text: text, epochEnd: 5}
		s := log.session(&group, 1)
		s.writer = &writer{sink: target}
		s.takeTargetWitnesses([]connect.SinkOffset{{Offset: 4}})
		if got := log.consume(&group, 4); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestDigestCoversAWindowAndAllSinceTheGroup(t *testing.T) {
	const length, group = 5 * windowOffsets, 10
	original := strings.Repeat("b", length)
	change := func(offset int) string { return original[:offset] + "a" + original[offset+1:] + "z" }
	var read continuity
	written := &scriptedLog{text: original}
	written.consume(&read, 0)
	target := keeper{witness: written.session(&read, length).Witness(connect.TopicPartition{}, length)}
	for name, c := range map[string]struct {
		text          string
		restoredGroup bool
		want          string
	}{
		"within the window":  {change(length - windowOffsets), false, "HALT"},
		"before the windows": {change(length - 2*windowOffsets - 1), false, "z"},
		"after the group":    {change(group), true, "HALT"},
		"unchanged":          {original + "z", true, "z"},
		"group has expired":  {strings.Repeat("_", 2*group) + change(length - 2)[2*group:], true, "HALT"},
	} {
		state, log := continuity{witness: read.witness}, &scriptedLog{text: c.text, epochEnd: length}
		if c.restoredGroup {
			state = continuity{}
			(&scriptedLog{text: original[:group]}).consume(&state, 0)
			s := log.session(&state, group)
			s.writer = &writer{sink: target}
			s.takeTargetWitnesses([]connect.SinkOffset{{Offset: length}})
		}
		if got := log.consume(&state, length); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if c.want != "HALT" && state.Next-state.Digest.Anchor.Offset > 2*windowOffsets {
			t.Errorf("%s: the next reread would start at %d", name, state.Digest.Anchor.Offset)
		}
	}
}

func TestRereadThatWaitsForOthersHasNotStalled(t *testing.T) {
	log, waiting := &scriptedLog{text: "?"}, &continuity{phase: seeking}
	s := log.session(waiting, 1)
	other := gateway.TopicPartition{Partition: 1}
	s.continuities[other] = &continuity{phase: seeking}
	for range 2 * stallsMax {
		log.now = log.now.Add(reviewInterval)
		s.reviewStalls([]gateway.Batch{{TopicPartition: other}})
		if waiting.phase != seeking {
			t.Fatal("the reread was abandoned")
		}
	}
}

// commitLog is a producer that records the number of offsets in each commit.
type commitLog struct {
	gateway.Producer
	counts []int
}

func (l *commitLog) Commit(_ gateway.Generation, offsets []gateway.Offset) gateway.CommitResult {
	l.counts = append(l.counts, len(offsets))
	return gateway.CommitResult{Outcome: gateway.Committed}
}

func TestWitnessesOfManyPartitionsAreCommittedInParts(t *testing.T) {
	const partitions = 3500
	var commits commitLog
	s := (&scriptedLog{}).session(&continuity{witness: witness{Next: 1}}, 1)
	s.producer = &commits
	suite.NoError(t, s.commitInParts(make([]gateway.Offset, partitions)))
	if got := commits.counts; len(got) != 2 || got[0]+got[1] != partitions {
		t.Errorf("got commits of %v offsets", got)
	}
}

// Version 0.6 takes metadata of a stamp's size for another topic's stamp, and repeats all records.
func TestFreshnessIsShorterThanAStamp(t *testing.T) {
	if size := len(freshness{}.under(1).encode()); size >= stampBytes {
		t.Errorf("%d bytes", size)
	}
}
