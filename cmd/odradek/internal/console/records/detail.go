package records

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/batch"
)

// Limits on how much of a record its page shows. They do not apply to downloads.
const (
	fieldBytesMax  = 256 << 10
	headerBytesMax = 1 << 10
	headersMax     = 200
)

// detail is the data of detail.html.
type detail struct {
	Record     *kgo.Record
	Path       string
	Key, Value shownField
	Headers    [][2]Field
	Codec      batch.Codec
	// Transaction is the state of the record's transaction, or "" if it has none.
	Transaction string
}

func recordPath(record *kgo.Record) string {
	return web.Path("topics", record.Topic, "records", record.Partition, record.Offset)
}

func (b *browser) detail(r *web.Request) error {
	s, err := b.parseSelection(r)
	if err != nil {
		return err
	}
	record, _, err := b.find(r, r.PathValue("partition"), r.PathValue("offset"))
	if err != nil {
		return err
	}
	d := detail{Record: record, Path: recordPath(record),
		Codec: batch.Codec(record.Attrs.CompressionType())}
	if d.Key, d.Value, err = b.fullFields(r, s, record); err != nil {
		return err
	}
	for _, h := range record.Headers[:min(len(record.Headers), headersMax)] {
		d.Headers = append(d.Headers, [2]Field{
			displayPreview([]byte(h.Key), FormatText, headerBytesMax, nil),
			displayPreview(h.Value, FormatAuto, headerBytesMax, nil)})
	}
	// Drop the references to the fetched batch, so that it can be freed while a slow browser reads the
	// page.
	record.Key, record.Value = nil, nil
	clear(record.Headers)
	if record.Attrs.IsTransactional() {
		d.Transaction = b.transactionState(r, record)
	}
	return r.Render(web.Page{Template: "detail.html", Data: d,
		Title:  fmt.Sprintf("%s partition %d offset %d", record.Topic, record.Partition, record.Offset),
		Assets: []string{"records/records.css", "records/controls.js"}})
}

// fullFields returns the key and value for a record's page. Decoding them counts as a read, because
// their JSON can be far larger than their bytes.
func (b *browser) fullFields(
	r *web.Request, s *selection, record *kgo.Record,
) (key, value shownField, err error) {
	if b.registry != nil {
		if err := b.readers.acquire(r); err != nil {
			return key, value, err
		}
		defer b.readers.release()
	}
	key, value = s.fields(record, func(_ string, data []byte, as DisplayFormat) Field {
		return DisplayFull(data, as, fieldBytesMax)
	})
	return key, value, nil
}

// download sends the stored bytes of "key", "value" or "header-N", or the whole record as "json".
// "key.json" and "value.json" are decoded with their schema.
func (b *browser) download(r *web.Request) error {
	if err := b.downloads.acquire(r); err != nil {
		return err
	}
	defer b.downloads.release()
	record, topic, err := b.find(r, r.PathValue("partition"), r.PathValue("offset"))
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%s-%d-%d", record.Topic, record.Partition, record.Offset)
	part := r.PathValue("part")
	if part == "json" {
		r.Attach(name + ".json")
		_ = jsonLines(r.Writer, topic)(record) // fails only on disconnect
		return nil
	}
	if part == "key.json" || part == "value.json" {
		return b.downloadDecoded(r, record, name+"-"+part, strings.TrimSuffix(part, ".json"))
	}
	data := map[string][]byte{"key": record.Key, "value": record.Value}[part]
	if index, ok := strings.CutPrefix(part, "header-"); ok {
		if i, err := strconv.Atoi(index); err == nil && i >= 0 && i < len(record.Headers) {
			data = record.Headers[i].Value
		}
	}
	if data == nil {
		return web.NotFound("The record has no %.40s, or it is null.", part)
	}
	r.Writer.Header().Set("Content-Length", strconv.Itoa(len(data)))
	r.Attach(name + "-" + part + ".bin")
	_, _ = r.Writer.Write(data) // fails only if the browser has disconnected
	return nil
}

func (b *browser) downloadDecoded(r *web.Request, record *kgo.Record, file, part string) error {
	schemas, err := b.newSchemaDecoder(r)
	if err != nil {
		return err
	}
	d := schemas.decode(record, part, asSchema)
	if d.err != nil {
		return cmp.Or(schemas.blocked, web.Invalid("Cannot decode the %s: %v.", part, d.err))
	} else if d.schema == nil {
		return web.NotFound("The record's %s is null.", part)
	}
	r.Attach(file)
	_, _ = r.Writer.Write(append(d.json, '\n')) // fails only if the browser has disconnected
	return nil
}

// find returns a record whether or not it is committed, and its topic.
func (b *browser) find(
	r *web.Request, partitionText, offsetText string,
) (*kgo.Record, *scanTopic, error) {
	partition, partitionErr := strconv.ParseUint(partitionText, 10, 31)
	offset, offsetErr := strconv.ParseInt(offsetText, 10, 64)
	if partitionErr != nil || offsetErr != nil || offset < 0 {
		return nil, nil, web.Invalid("The partition and the offset must be non-negative integers.")
	}
	topic, err := openTopic(r, int32(partition), false)
	if err != nil {
		return nil, nil, err
	}
	switch p := topic.Partitions[0]; {
	case p.Err != nil, p.Unconfirmed && offset >= p.End:
		return nil, nil, partitionFailures(topic)[0]
	case offset < p.Start:
		return nil, nil, web.NotFound(deletedFormat, offset, p.Start)
	case offset >= p.End:
		return nil, nil, web.NotFound(unwrittenFormat, offset, p.End)
	}
	record, err := b.readOne(r, topic, offset)
	if err == nil && record == nil {
		err = web.NotFound("Offset %d is a transaction marker, or its record was compacted.", offset)
	}
	return record, topic, err
}

// readOne returns the record at offset, or nil if there is none. topic must have exactly one
// selected partition.
func (b *browser) readOne(r *web.Request, topic *scanTopic, offset int64) (*kgo.Record, error) {
	if err := b.readers.acquire(r); err != nil {
		return nil, err
	}
	defer b.readers.release()
	var found *kgo.Record
	err := topic.Each(r.Context(), cursor{offset}, cursor{offset + 1},
		func(record *kgo.Record) error {
			found = new(*record)
			found.Context = nil // Context refers to the decoder's buffers
			return nil
		})
	return found, web.Wrap("read the record", err)
}

// transactionState reports how a read_committed consumer treats a transactional record.
func (b *browser) transactionState(r *web.Request, record *kgo.Record) string {
	topic, err := openTopic(r, record.Partition, true)
	if err != nil {
		return "Unknown"
	}
	switch committed, err := b.readOne(r, topic, record.Offset); {
	case err != nil:
		return "Unknown"
	case record.Offset >= topic.Partitions[0].End:
		return "Not yet stable"
	case committed == nil:
		return "Aborted"
	}
	return "Committed"
}
