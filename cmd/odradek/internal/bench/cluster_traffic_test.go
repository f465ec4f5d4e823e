package bench

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/dev/testkit/suite"
)

func TestEventsAreRepeatableJSON(t *testing.T) {
	const count = 2000
	e := newEvents(count)
	if !bytes.Equal(e.data, newEvents(count).data) {
		t.Error("two calls returned different events")
	}
	if mean := len(e.data) / count; mean < 160 || mean > 165 {
		t.Errorf("an event has %d bytes on average", mean)
	}
	for i := range int64(count + 1) {
		key, value, hash := e.at(i)
		if key[0] != 'u' || !json.Valid(value) || hash != hashRecord(key, value) {
			t.Fatalf("event %d is %s %s", i, key, value)
		}
	}
}

func TestTallyIgnoresOnlyTheOrder(t *testing.T) {
	of := func(records ...string) (t tally) {
		for _, record := range records {
			key, value := []byte(record[:1]), []byte(record[1:])
			t.add(key, value, hashRecord(key, value))
		}
		return t
	}
	written := of("a1", "b2", "c3")
	suite.NoError(t, of("c3", "a1", "b2").check(written))
	for _, read := range [][]string{{"a1", "b2"}, {"a1", "b2", "b2"}, {"a2", "b1", "c3"}} {
		if of(read...).check(written) == nil {
			t.Errorf("accepted %v", read)
		}
	}
}

func TestRowsAreGroupedByTheirReplicationListener(t *testing.T) {
	rows, err := selectRows([]string{"wide", "lz4-tls", "gzip", "wide"})
	suite.NoError(t, err)
	for nodes, want := range map[int]string{1: "gzip lz4-tls wide ;", 3: "lz4-tls ;gzip wide ;"} {
		var got strings.Builder
		for _, group := range groupRows(rows, nodes) {
			for _, row := range group {
				got.WriteString(row.name + " ")
			}
			got.WriteString(";")
		}
		if got.String() != want {
			t.Errorf("%d nodes: got %q, want %q", nodes, &got, want)
		}
	}
}

func TestCipherPasses(t *testing.T) {
	for name, want := range map[string]string{ // seals and opens on one node, then on three
		"lz4":         "0 0, 0 0",
		"tls-produce": "0 1, 2 3",
		"tls-consume": "1 0, 1 0",
		"lz4-tls":     "1 1, 3 3",
	} {
		rows, err := selectRows([]string{name})
		suite.NoError(t, err)
		got := fmt.Sprint(rows[0].cipherPasses(1)) + ", " + fmt.Sprint(rows[0].cipherPasses(3))
		if got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestSampleSkipsTheWarmUpAndPreallocatedSpace(t *testing.T) {
	builder := batch.NewBuilder()
	builder.Append(1, nil, []byte("first"))
	builder.Append(1, nil, []byte("second"))
	one := builder.Build()
	var segment []byte
	for offset := uint64(0); offset < 12; offset += 2 {
		segment = append(binary.BigEndian.AppendUint64(segment, offset), one[8:]...)
	}
	for _, padding := range []int{0, 4096} {
		s := &batchSample{stride: 2}
		file := bytes.NewReader(slices.Concat(segment, make([]byte, padding)))
		suite.NoError(t, s.addSegment(file, 4))
		if s.count != 4 || s.records != 8 || s.bytes != int64(4*len(one)) || s.batchRecords != 4 {
			t.Fatalf("got %+v", s)
		}
		if s.batches[0].BaseOffset() != 6 || s.batches[1].BaseOffset() != 10 {
			t.Errorf("sampled the wrong batches: %v", s.batches)
		}
	}
}
