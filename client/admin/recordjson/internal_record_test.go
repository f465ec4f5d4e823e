package recordjson

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// FuzzDecode starts from records that Apache Kafka wrote, which must decode to their types.
func FuzzDecode(f *testing.F) {
	golden, err := os.ReadFile("../../../core/coordinator/group/record/testdata/kafka-4.3.txt")
	samples := regexp.MustCompile(`key (\w+)\nvalue ([0-9a-f]+)\nsays ([A-Z]\w+)`).
		FindAllStringSubmatch(string(golden), -1)
	if len(samples) < 30 {
		f.Fatalf("%d samples: %v", len(samples), err)
	}
	for _, sample := range samples {
		key, _ := hex.DecodeString(sample[1])
		value, _ := hex.DecodeString(sample[2])
		for _, value := range [][]byte{value, nil} {
			r, err := decodeOffsets(key, value)
			if r == nil || !strings.HasSuffix(r.Type, sample[3]) || (r.Value == nil) != (value == nil) {
				f.Fatalf("%s: got %v, %v", sample[3], r, err)
			}
		}
		f.Add(key, value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		for _, decode := range []InternalDecoder{decodeOffsets, decodeTransaction, decodeShareState} {
			if r, _ := decode(key, value); r != nil {
				if k, v, err := r.JSON(); err != nil || !json.Valid(k) || v != nil && !json.Valid(v) {
					t.Errorf("got %s, %s, %v", k, v, err)
				}
			}
		}
	})
}

func TestTransaction(t *testing.T) {
	decode := InternalDecoderFor(kafka.TransactionStateTopic)
	key := (&kmsg.TxnMetadataKey{TransactionalID: "<t>"}).AppendTo(nil)
	value := (&kmsg.TxnMetadataValue{ProducerID: 1<<53 + 1, ProducerEpoch: 2, TimeoutMillis: 3,
		State: 1, StartTimestamp: 4, LastUpdateTimestamp: 5, Topics: []kmsg.TxnMetadataValueTopic{
			{Topic: "a", Partitions: []int32{0, 1}}, {Topic: "b", Partitions: []int32{2}}}}).AppendTo(nil)
	for want, value := range map[string][]byte{"": nil,
		`{"transactionStatus":"Ongoing","producerId":9007199254740993,"producerEpoch":2,` +
			`"transactionPartitions":[{"topic":"a","partitionIds":[0,1]},` +
			`{"topic":"b","partitionIds":[2]}],"transactionTimeoutMs":3,` +
			`"transactionStartTimestampMs":4,"transactionLastUpdateTimestampMs":5,` +
			`"previousProducerId":-1,"nextProducerId":-1,"clientTransactionVersion":0}`: value,
	} {
		r, err := decode(key, value)
		if err != nil {
			t.Fatal(err)
		}
		k, v, err := r.JSON()
		if string(k) != `{"type":"TransactionLog","transactionalId":"<t>"}` || string(v) != want {
			t.Errorf("got %s, %s, %v", k, v, err)
		}
	}
}
