package model

import (
	"fmt"

	"odradek/core/kafka"
)

// A batch within the size limit may exceed it after conversion to the topic's codec. The converted
// size depends on the broker's compressor, so the model computes bounds and lets the observed
// response decide.

// recordSlack is how many bytes a record may grow or shrink when re-encoding changes the base
// timestamp.
const recordSlack = 10

// repackedSize returns bounds on the size of a re-encoded batch, including its header. Random data
// barely compresses, and a compressor adds its own frames and tables.
func (b *Batch) repackedSize() (least, most int64) {
	plain, slack := int64(batchHeaderBytes), int64(len(b.Entries)*recordSlack)
	for i := range b.Entries {
		plain += int64(len(b.Entries[i].AppendTo(nil)))
	}
	if b.Codec == 0 {
		return plain - slack, plain + slack
	}
	return batchHeaderBytes, plain + slack + plain/6 + 64
}

// tooLargeRepacked reports whether a batch exceeds max.message.bytes after re-encoding.
func (a *appending) tooLargeRepacked(b *Batch) bool {
	if !b.Repacked {
		return false
	}
	least, most := b.repackedSize()
	if a.responded && kafka.ErrorCode(a.seen.ErrorCode) == kafka.ErrMessageTooLarge {
		return most > a.k.Number(a.topic, "max.message.bytes")
	}
	return least > a.k.Number(a.topic, "max.message.bytes")
}

// rejectRepacked rejects a batch that is too large only after re-encoding. Odradek adds a message,
// because the client could not otherwise know the cause. Apache Kafka sends none.
func (a *appending) rejectRepacked() verdict {
	v := verdict{code: kafka.ErrMessageTooLarge}
	if !a.k.Broker.Apache {
		v.message = fmt.Sprintf("The batch is larger than the topic's max.message.bytes (%s) with its "+
			"compression.type (%s)", a.k.Value(a.topic, "max.message.bytes"),
			a.k.Value(a.topic, "compression.type"))
	}
	return v
}
