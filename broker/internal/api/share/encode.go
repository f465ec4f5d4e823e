package share

import (
	"encoding/binary"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/wire"
)

// response is a ShareFetch or ShareAcknowledge response, which differ only in the record fields.
// kmsg cannot encode it, because the records stay in their files.
type response struct {
	header     *wire.RequestHeader
	code       kafka.ErrorCode
	lockMillis int32
	// rows are grouped by topic.
	rows      []row
	endpoints []wire.NodeEndpoint

	// throttleAt and recordBytes are set by encode.
	throttleAt  int
	recordBytes int64
}

// row is one partition of a response.
type row struct {
	id       kafka.TopicPartition
	code     kafka.ErrorCode
	ack      sharepartition.Result
	leader   wire.CurrentLeader
	records  env.Chunk
	acquired []sharepartition.Range
	// recordsAt is the position in the frame at which the records belong.
	recordsAt int
}

// encode writes the frame, without the records, to an empty buffer.
func (resp *response) encode(buffer []byte) []byte {
	h := resp.header
	e := encoder(wire.AppendResponseHeader(wire.BeginFrame(buffer), h.Key, h.Version, h.CorrelationID))
	resp.throttleAt = len(e)
	e = e.int32(0).int16(int16(resp.code)).nullable("")
	if resp.isFetch() || h.Version >= 2 {
		e = e.int32(resp.lockMillis)
	}
	topics := 0
	for i := 0; i < len(resp.rows); i = resp.topicEnd(i) {
		topics++
	}
	e = e.length(topics)
	for i := 0; i < len(resp.rows); {
		end := resp.topicEnd(i)
		for e = append(e, resp.rows[i].id.Topic[:]...).length(end - i); i < end; i++ {
			e = resp.encodeRow(e, &resp.rows[i])
		}
		e = e.noTags()
	}
	e = e.length(len(resp.endpoints))
	for _, node := range resp.endpoints {
		e = e.int32(int32(node.NodeID)).text(node.Host).int32(node.Port).nullable(node.Rack).noTags()
	}
	e = e.noTags()
	wire.EndFrame(e, 0, resp.recordBytes)
	return e
}

// topicEnd returns the index of the first row after first that has another topic.
func (resp *response) topicEnd(first int) int {
	end := first + 1
	for end < len(resp.rows) && resp.rows[end].id.Topic == resp.rows[first].id.Topic {
		end++
	}
	return end
}

func (resp *response) encodeRow(e encoder, w *row) encoder {
	e = e.int32(int32(w.id.Partition))
	if resp.isFetch() {
		e = e.int16(int16(w.code)).nullable("")
	}
	e = e.int16(int16(w.ack.Code)).nullable(w.ack.Message)
	e = e.int32(int32(w.leader.LeaderID)).int32(int32(w.leader.LeaderEpoch)).noTags()
	if resp.isFetch() {
		e = e.length(int(w.records.Length))
		w.recordsAt = len(e)
		resp.recordBytes += w.records.Length
		e = e.length(len(w.acquired))
		for _, r := range w.acquired {
			e = e.offset(r.First).offset(r.End - 1).int16(r.Deliveries).noTags()
		}
	}
	return e.noTags()
}

func (resp *response) setThrottle(frame []byte, millis int32) {
	binary.BigEndian.PutUint32(frame[resp.throttleAt:], uint32(millis))
}

// appendChunks interleaves an encoded frame with its records.
func (resp *response) appendChunks(chunks []env.Chunk, frame []byte) []env.Chunk {
	at := 0
	for i := range resp.rows {
		if w := &resp.rows[i]; w.records.Length > 0 {
			chunks = append(chunks, env.Chunk{Bytes: frame[at:w.recordsAt]}, w.records)
			at = w.recordsAt
		}
	}
	return append(chunks, env.Chunk{Bytes: frame[at:]})
}

// encoder appends fields in the flexible format (KIP-482).
type encoder []byte

func (e encoder) int16(v int16) encoder { return binary.BigEndian.AppendUint16(e, uint16(v)) }
func (e encoder) int32(v int32) encoder { return binary.BigEndian.AppendUint32(e, uint32(v)) }
func (e encoder) length(n int) encoder  { return binary.AppendUvarint(e, uint64(n+1)) }
func (e encoder) text(s string) encoder { return append(e.length(len(s)), s...) }
func (e encoder) noTags() encoder       { return append(e, 0) }

func (e encoder) offset(v kafka.Offset) encoder {
	return binary.BigEndian.AppendUint64(e, uint64(v))
}

// nullable encodes an empty string as null.
func (e encoder) nullable(s string) encoder {
	if s == "" {
		return e.length(-1)
	}
	return e.text(s)
}
