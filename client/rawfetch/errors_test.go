package rawfetch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
)

// forge returns a batch of producer 1 with a valid CRC, which declares records at offsets 1 and 2.
func forge(codec batch.Codec, records ...[]byte) []byte {
	header := kmsg.RecordBatch{FirstOffset: 1, Magic: 2, Attributes: 0x10 | int16(codec),
		LastOffsetDelta: 1, ProducerID: 1, NumRecords: 2, Records: slices.Concat(records...)}
	data := header.AppendTo(nil)
	binary.BigEndian.PutUint32(data[8:], uint32(len(data)-batch.PrefixSize))
	binary.BigEndian.PutUint32(data[17:], crc32.Checksum(data[21:], crc32.MakeTable(crc32.Castagnoli)))
	return data
}

func emptyRecord(offsetDelta int32) []byte {
	return (&kmsg.Record{Length: 6, OffsetDelta: offsetDelta}).AppendTo(nil)
}

func malformedBatches() map[string][]byte {
	return map[string][]byte{
		"no records":     forge(batch.Uncompressed),
		"a missing one":  forge(batch.Uncompressed, emptyRecord(0)),
		"surplus bytes":  forge(batch.Uncompressed, emptyRecord(0), emptyRecord(1), []byte{1}),
		"not compressed": forge(batch.Gzip, emptyRecord(0), emptyRecord(1)),
	}
}

// logAround returns a fetch from a log with the offsets 0 to 3, and a given batch in the middle.
func logAround(middle []byte) func(offset int64) *kmsg.FetchResponseTopicPartition {
	log := [][]byte{transactional(0, 2).Build(), middle, transactional(3, 2).Build()}
	return func(offset int64) *kmsg.FetchResponseTopicPartition {
		return &kmsg.FetchResponseTopicPartition{RecordBatches: slices.Concat(log[(offset+1)/2:]...)}
	}
}

func idleClient(t *testing.T) *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers("127.0.0.1:0")) // sends no requests
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func TestRecordsEndBeforeAMalformedBatch(t *testing.T) {
	client := idleClient(t)
	for name, data := range malformedBatches() {
		for from, want := range []string{"[0] 1 false", "[] 1 true", "[] 2 true", "[3] 4 false"} {
			p := Partition{Offset: int64(from)}
			fetched, next := Options{}.Records(client, p, logAround(data)(p.Offset))
			if got := fmt.Sprint(offsets(fetched.Records), next, IsMalformed(fetched.Err)); got != want {
				t.Errorf("%s, from offset %d: got %s, want %s", name, from, got, want)
			}
		}
	}
}

// AsBatchError depends on the text of kgo's error, so this test uses the real one.
func TestLocate(t *testing.T) {
	client := idleClient(t)
	cases := malformedBatches()
	cases["corrupt"] = forge(batch.Uncompressed, emptyRecord(0), emptyRecord(1))
	cases["corrupt"][batch.HeaderSize]++
	for name, data := range cases {
		log := logAround(data)
		polled, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Topic: "t"}, log(0),
			kgo.DefaultDecompressor(), nil)
		bad, ok := AsBatchError(polled.Err)
		if !ok {
			t.Fatalf("%s: not recognized: %v", name, polled.Err)
		}
		got := bad.Locate(func(offset int64) error {
			fetched, _ := Options{}.Records(client, Partition{Offset: offset}, log(offset))
			return fetched.Err
		}).Error()
		want := "the batch with offsets 1 to 2 is malformed: "
		if name == "corrupt" {
			want = "the batch at offset 1 is corrupt: "
		}
		if !strings.HasPrefix(got, want) || strings.Contains(got, "SetOffsets") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAsBatchError(t *testing.T) {
	for _, err := range []error{nil, kerr.OffsetOutOfRange, &kgo.ErrDataLoss{Topic: "t"}} {
		if _, ok := AsBatchError(err); ok {
			t.Errorf("%v is converted", err)
		}
	}
	bad, _ := AsBatchError(&kgo.ErrDecompressTooLarge{Offset: 4, NextOffset: 9})
	if want := (BatchError{4, 8, true, kgo.ErrMaxDecompress}); bad != want {
		t.Errorf("got %v", bad)
	}
}

func TestDecoderRejectsAMalformedBatchUnlessItIsAborted(t *testing.T) {
	cases := malformedBatches()
	cases["a repeated offset"] = forge(batch.Uncompressed, emptyRecord(0), emptyRecord(0))
	cases["an offset after it"] = forge(batch.Uncompressed, emptyRecord(0), emptyRecord(9))
	cases["an offset before it"] = forge(batch.Uncompressed, emptyRecord(-1), emptyRecord(1))
	var d Decoder
	for name, data := range cases {
		_, err := d.Decode("t", 0, data, Aborted{1: {2}}, Decompressor())
		if err == nil || errors.Is(err, errMisnumbered) != strings.Contains(name, "offset") {
			t.Errorf("%s: got %v", name, err)
		}
		b, err := d.Decode("t", 0, data, Aborted{1: {1}}, Decompressor())
		if err != nil || b.Next != 3 || len(b.Records) > 0 {
			t.Errorf("%s, aborted: got %+v, %v", name, b, err)
		}
	}
}
