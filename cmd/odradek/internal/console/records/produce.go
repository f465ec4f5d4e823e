package records

import (
	"cmp"
	"math"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
)

// produceBatchBytesMax exceeds the size of any form, so that only the topic's max.message.bytes
// limits a record.
const produceBatchBytesMax = 8 << 20

// produceForm shows an empty form. If the parameter "copy" is set, the form holds a copy of the
// record at that offset of the parameter "partition".
func (b *browser) produceForm(r *web.Request) error {
	if r.ReadOnly() {
		return web.Errorf(http.StatusForbidden, "This console is read-only.")
	}
	if r.Field("copy") == "" {
		if _, err := openTopic(r, 0, false); err != nil {
			return err
		}
		var d draft
		b.suggestSchemas(r, &d)
		return b.renderDraft(r, d, nil)
	}
	record, _, err := b.find(r, r.Field("partition"), r.Field("copy"))
	if err != nil {
		return err
	}
	d, err := draftOf(record)
	if err != nil {
		return err
	}
	return b.renderDraft(r, d, nil)
}

func (b *browser) renderDraft(r *web.Request, d draft, err error) error {
	d.Headers, d.Schemas = append(d.Headers, input{}), b.registry != nil
	return r.Render(web.Page{Template: "produce.html", Title: "Produce to " + r.Name("topic"),
		Data: d, Err: err, Assets: []string{"records/records.css", "records/produce.js"}})
}

func (b *browser) produce(r *web.Request) error {
	d, formErr := parseDraft(r.PostForm)
	encoded, schemaErr := b.encodeSchemas(r, d)
	record, recordErr := encoded.record()
	partition, partitionErr := r.Int("partition", allPartitions, 0, math.MaxInt32)
	if err := cmp.Or(formErr, schemaErr, recordErr, partitionErr); err != nil {
		return b.renderDraft(r, d, err)
	}
	record.Topic, record.Partition = r.Name("topic"), int32(partition)
	// Check first that the topic and partition exist. Otherwise the producer would wait for them to
	// appear instead of failing.
	if _, err := openTopic(r, max(0, record.Partition), false); err != nil {
		return b.renderDraft(r, d, err)
	}
	if _, err := web.Review(impact.Internal(r.Context(), r.Client(), record.Topic)); err != nil {
		return b.renderDraft(r, d, err)
	}
	if record.Value == nil && record.Key != nil {
		r.Audit().Note("tombstone")
		if err := r.Confirm(web.Confirmation{Title: "Produce a tombstone?",
			Text:   "In a compacted topic, a tombstone deletes the earlier records with this key.",
			Items:  []string{web.Shorten(200, d.Key.Text)},
			Button: "Produce tombstone", Cancel: web.Path("topics", record.Topic),
		}); err != nil {
			return err
		}
	}
	if err := b.send(r, record); err != nil {
		return b.renderDraft(r, d, err)
	}
	return r.Done(recordPath(record), "Produced a record to partition %d at offset %d.",
		record.Partition, record.Offset)
}

// send produces a record and sets its partition and offset. It uses a client of its own, so that no
// retry outlives the request.
func (b *browser) send(r *web.Request, record *kgo.Record) error {
	if err := b.producers.acquire(r); err != nil {
		return err
	}
	defer b.producers.release()
	partitioner := kgo.ManualPartitioner()
	if record.Partition == allPartitions {
		partitioner = kgo.StickyKeyPartitioner(nil) // murmur2, as in the Java client
	}
	client, err := r.Session.NewClient(kgo.RecordPartitioner(partitioner), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(produceBatchBytesMax),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer client.Close()
	result := make(chan error, 1)
	client.Produce(r.Context(), record, func(_ *kgo.Record, err error) { result <- err })
	select {
	case err = <-result:
	case <-r.Context().Done():
		err = r.Context().Err()
	}
	if err == nil {
		return nil
	}
	e := web.Explain(web.Wrap("produce the record", err))
	if e.Status >= http.StatusBadGateway {
		e.Hint = "The record may still have been written. Check the topic's records, leaders and " +
			"ISR before you retry."
	}
	return e
}
