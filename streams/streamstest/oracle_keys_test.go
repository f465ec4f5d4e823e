package streamstest_test

import (
	"bytes"
	"encoding/hex"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestKeyBytesAndPartitionsMatchJava(t *testing.T) {
	checkKeys(t, "string", streams.String)
	checkKeys(t, "int64", streams.Int64)
	checkKeys(t, "int32", streams.Int32)
	checkKeys(t, "decimal", streams.Decimal)
	checkKeys(t, "time", streams.TimeWindowed(text, 10*time.Millisecond))
	checkKeys(t, "session", streams.SessionWindowed(text))
}

// checkKeys passes Java's keys through a topology that decodes, encodes and partitions them.
func checkKeys[K any](t *testing.T, name string, codec streams.Codec[K]) {
	topology := streams.NewTopology("oracle")
	keys := streams.Map(streams.From(topology, "in", codec, text),
		func(key K, _ string) (K, string) { return key, show(key) })
	keys.To("few", codec, text)
	keys.To("many", codec, text)
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{
		Partitions: map[string]int32{"few": 12, "many": 101},
	})
	outputs := []*streamstest.OutputTopic[[]byte, string]{
		streamstest.Output(d, "few", streams.Bytes, text),
		streamstest.Output(d, "many", streams.Bytes, text),
	}
	for _, line := range readLines(t, filepath.Join(*corpus, "keys.list")) {
		fields := strings.Split(line, " ")
		if fields[0] != name {
			continue
		}
		encoded, err := hex.DecodeString(fields[2])
		if err != nil {
			t.Fatal(err)
		}
		streamstest.Input(d, "in", streams.Bytes, text).Pipe(encoded, "")
		for i, out := range outputs {
			partition, err := strconv.Atoi(fields[3+i])
			if err != nil {
				t.Fatal(err)
			}
			got := out.ReadPartition(int32(partition))
			if len(got) != 1 || !bytes.Equal(got[0].Key, encoded) || got[0].Value != fields[1] {
				t.Fatalf("%s: partition %d received %v", line, partition, got)
			}
		}
	}
	if d.Counters().Processed == 0 {
		t.Errorf("keys.list has no %s keys", name)
	}
}
