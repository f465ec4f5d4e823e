package batch

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// recordErrorsMax bounds the records that an answer names: a batch can hold
// records of seven bytes, and each error takes a hundred in the answer.
const recordErrorsMax = 1000

// errorsShown is how many record errors are repeated in the answer's message.
const errorsShown = 3

// plainKeptMax bounds the memory for decompressed records that is kept for the
// next batch: a window, and the step by which it was seen to be full.
const plainKeptMax = windowBytes + readStep

// rebuildAtOnceMax is up to how many bytes of records are compressed anew with AtOnce:
// some milliseconds of gzip.
const rebuildAtOnceMax = 256 << 10

// judge finishes Validate for a batch whose header is right: it looks at the records, and
// compresses them anew if target is another codec. Of records that are plain the survey was
// taken.
func (v *Verdict) judge(b Batch, s *surveyor, target Codec, r *Rules) {
	size := int64(len(b.RecordBytes()))
	if b.Codec() != Uncompressed {
		p := r.Codecs.open(b, false, r.DecompressedMax)
		if r.AtOnce && !p.whole() {
			v.Deferred = true
			return
		}
		s.begin(b, p.window)
		s.through(&p)
		size = p.passed
		if p.err != nil {
			v.refuse(p.fault())
			if v.Error == kafka.ErrMessageTooLarge {
				v.Message = fmt.Sprintf("The decompressed records exceed the limit of %d bytes",
					r.DecompressedMax)
			}
			return
		}
	}
	if !s.sound() {
		v.refuse(fault{kafka.ErrInvalidRecord, "the records do not match the batch header"})
		return
	}
	if s.suspicious(b, r) && v.refuseRecords(b, r) {
		return
	}
	if s.dense && target == b.Codec() {
		if r.TimestampType == CreateTime {
			b.SetMaxTimestamp(CreateTime, s.maxTimestamp)
		}
		v.accept(b, r)
		return
	}
	if r.AtOnce && size > rebuildAtOnceMax {
		v.Deferred = true
		return
	}
	rebuilt := r.Codecs.rebuild(b, size, &s.survey, target, r)
	if rebuilt == nil {
		v.refuse(fault{kafka.ErrMessageTooLarge,
			"the batch is larger than max.message.bytes after recompression"})
		v.Message = fmt.Sprintf("The batch is larger than the topic's max.message.bytes (%d) "+
			"with its compression.type (%v)", r.MaxMessageBytes, r.Compression)
		return
	}
	v.accept(rebuilt, r)
	v.Rebuilt = true
}

// fault is what a batch is refused for whose records do not decompress.
func (p *plain) fault() fault {
	if errors.Is(p.err, ErrTooLarge) {
		return fault{kafka.ErrMessageTooLarge, "the decompressed records are too large"}
	}
	return fault{kafka.ErrInvalidRecord, "the records cannot be decompressed"}
}

// suspicious reports whether some record may be against the rules, so that each
// has to be looked at for itself.
func (s *survey) suspicious(b Batch, r *Rules) bool {
	if r.CompactedTopic && !s.keyed || b.TimestampType() == LogAppendTime {
		return true
	}
	return r.TimestampType == CreateTime &&
		(r.refusesTimestamp(s.minTimestamp) || r.refusesTimestamp(s.maxTimestamp))
}

// refuseRecords looks at each record, and refuses the batch if one is against
// the rules. They have been surveyed, so that they are known to be sound.
func (v *Verdict) refuseRecords(b Batch, r *Rules) (refused bool) {
	var found []RecordError
	code, total := kafka.None, 0
	records := r.Codecs.open(b, false, r.DecompressedMax)
	for i := range b.RecordCount() {
		record, keyBytes, valueBytes := records.lengths()
		wrong := judgeRecord(b, &record, r)
		if wrong == noFault {
			continue
		}
		if total++; total <= recordErrorsMax {
			lengths := [2]int32{keyBytes, valueBytes}
			found = append(found, RecordError{i, wrong.message(b, &record, lengths, r)})
		}
		// One wrong timestamp decides what the batch is refused for.
		if code != kafka.ErrInvalidTimestamp {
			code = wrong.code()
		}
	}
	if code == kafka.None {
		return false
	}
	v.refuse(fault{code, "some records fail the topic's validation"})
	v.RecordErrors = found
	v.Message = "One or more records have been rejected due to invalid timestamp"
	if code == kafka.ErrInvalidRecord {
		v.Message = summary(found, total)
	}
	return true
}

// recordFault is what a record can be refused for.
type recordFault int8

const (
	noFault recordFault = iota
	noKey
	timestampOutOfBounds
	markedLogAppendTime
)

func (f recordFault) code() kafka.ErrorCode {
	if f == noKey {
		return kafka.ErrInvalidRecord
	}
	return kafka.ErrInvalidTimestamp
}

// judgeRecord finds the first fault of a record.
func judgeRecord(b Batch, record *shape, r *Rules) recordFault {
	switch {
	case r.CompactedTopic && !record.keyed:
		return noKey
	case b.TimestampType() == LogAppendTime:
		return markedLogAppendTime
	case r.TimestampType == CreateTime && r.refusesTimestamp(timestampAt(b, record)):
		return timestampOutOfBounds
	}
	return noFault
}

// timestampAt is what a record's timestamp reads as.
func timestampAt(b Batch, s *shape) kafka.Timestamp {
	return b.Timestamp(Record{TimestampDelta: s.timestampDelta})
}

// message tells the client of the fault in Kafka's words, which some clients
// show to their users and some tools look for. lengths are those of the record's key and
// value, -1 for null.
func (f recordFault) message(b Batch, record *shape, lengths [2]int32, r *Rules) string {
	timestamp := timestampAt(b, record)
	switch f {
	case noKey:
		return "Compacted topic cannot accept message without key in topic partition " +
			r.Partition
	case markedLogAppendTime:
		// Kafka names the class that it reads records with: another one where it
		// skips keys and values, which has -1 for null.
		class, least := "DefaultRecord", int32(0)
		if b.Codec() != Uncompressed && r.Compression.target(b.Codec()) == b.Codec() {
			class, least = "PartialDefaultRecord", -1
		}
		return fmt.Sprintf("Invalid timestamp type in message %s(offset=%d, timestamp=%d, "+
			"key=%d bytes, value=%d bytes). Producer should not set timestamp type to "+
			"LogAppendTime.", class, record.offsetDelta, timestamp,
			max(lengths[0], least), max(lengths[1], least))
	}
	return fmt.Sprintf("Timestamp %d of message with offset %d is out of range. "+
		"The timestamp should be within [%d, %d]", timestamp, record.offsetDelta,
		int64(r.Now)-r.BeforeMaxMs, int64(r.Now)+r.AfterMaxMs)
}

// summary is the message for the batch as a whole, in Kafka's words.
func summary(found []RecordError, total int) string {
	shown := make([]string, 0, errorsShown)
	for _, e := range found[:min(len(found), errorsShown)] {
		shown = append(shown, fmt.Sprintf("RecordError(batchIndex=%d, message=%s)",
			e.Index, quoted(e.Message)))
	}
	return fmt.Sprintf("One or more records have been rejected due to %d record errors in "+
		"total, and only showing the first three errors at most: [%s]",
		total, strings.Join(shown, ", "))
}

func quoted(message string) string { return "'" + message + "'" }
