package storage

import (
	"cmp"
	"path"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
	"odradek/sim/disk"
	"odradek/sim/exempt"
)

// Exemption from sound-answer: A consumer may receive a valid batch of another log that a lost or
// misdirected write has left in the partition, until the scrub has led to its repair. No follower
// may store it.
var foreignBatch = exempt.New("foreign-batch")

// crcAt and crcEnd delimit the CRC in a batch.
const crcAt, crcEnd = 17, 21

// spoilForeignBatches invalidates the CRC of each foreign batch that the victim sends to a client.
// The client then discards the batch, so that it appears in no history.
func (w *LostWrites) spoilForeignBatches(_ *harness.Actor, call *client.Call,
	response kmsg.Response, _ time.Duration) {
	if from := call.Conn().Broker(); !w.Pending() || (from != w.victim.ID && from != kafka.NoBroker) {
		return
	}
	switch r := response.(type) {
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				w.spoilForeign(cmp.Or(t.Topic, w.topicName(t.TopicID)), p.Partition, p.RecordBatches)
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				w.spoilForeign(w.topicName(t.TopicID), p.Partition, p.Records)
			}
		}
	}
}

func (w *LostWrites) spoilForeign(topic string, partition int32, records []byte) {
	dir := log.DirName(topic, kafka.Partition(partition))
	for {
		b, rest, err := batch.Next(records)
		if err != nil {
			return
		}
		isForeign := slices.ContainsFunc(w.victim.Disk().BadBlocks(), func(bad disk.BadBlock) bool {
			return path.Dir(bad.Name) == dir && (w.twinCRCs[b.CRC()] || bad.Introduces(b[:crcEnd]))
		})
		if foreignBatch.Excuses(w.run, isForeign && b.Check() == nil) {
			b[crcAt] ^= 1
		}
		records = rest
	}
}
