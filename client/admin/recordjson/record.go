package recordjson

import (
	"encoding/base64"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Record is the JSON form of a record. Keys and values use either the text or the base64
// field; neither is set for null.
type Record struct {
	Topic         string   `json:"topic"`
	Partition     int32    `json:"partition"`
	Offset        int64    `json:"offset"`
	LeaderEpoch   int32    `json:"leaderEpoch"`
	Timestamp     int64    `json:"timestamp"`
	TimestampType string   `json:"timestampType"`
	Key           *string  `json:"key"`
	KeyBase64     string   `json:"keyBase64,omitempty"`
	Value         *string  `json:"value"`
	ValueBase64   string   `json:"valueBase64,omitempty"`
	Headers       []Header `json:"headers,omitempty"`
	// PartitionCount is that of the topic, or 0 if unknown. An import needs it to place the record.
	PartitionCount int32 `json:"partitionCount,omitempty"`
}

// From converts a fetched record.
func From(r *kgo.Record) Record {
	out := Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset,
		LeaderEpoch: r.LeaderEpoch, Timestamp: r.Timestamp.UnixMilli(), TimestampType: "CreateTime"}
	if r.Attrs.TimestampType() == 1 {
		out.TimestampType = "LogAppendTime"
	}
	out.Key, out.KeyBase64 = TextOrBase64(r.Key)
	out.Value, out.ValueBase64 = TextOrBase64(r.Value)
	for _, h := range r.Headers {
		header := Header{Name: h.Key}
		if !utf8.ValidString(h.Key) {
			header.NameBase64 = base64.StdEncoding.EncodeToString([]byte(h.Key))
		}
		header.Value, header.ValueBase64 = TextOrBase64(h.Value)
		out.Headers = append(out.Headers, header)
	}
	return out
}

// Header is a record header in JSON output.
type Header struct {
	Name string `json:"name"`
	// NameBase64 is for a name that is not UTF-8, which the protocol forbids.
	NameBase64  string  `json:"nameBase64,omitempty"`
	Value       *string `json:"value"`
	ValueBase64 string  `json:"valueBase64,omitempty"`
}

// TextOrBase64 returns field as text if it is valid UTF-8, and in base64 otherwise. Both results
// are zero for a nil field.
func TextOrBase64(field []byte) (text *string, encoded string) {
	switch {
	case field == nil:
		return nil, ""
	case utf8.Valid(field):
		s := string(field)
		return &s, ""
	}
	return nil, base64.StdEncoding.EncodeToString(field)
}
