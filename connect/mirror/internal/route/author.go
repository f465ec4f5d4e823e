package route

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect/mirror/internal/cluster"
)

// author is the kind of producer of a record with route headers.
type author uint8

const (
	unidentified author = iota
	application
	mirror
)

// Policy decides about a record that is an echo if a mirror has written it, which is unknown.
type Policy string

// The policies. The zero value is like Fail.
const (
	Fail    Policy = "fail"
	Skip    Policy = "skip"
	Forward Policy = "copy"
)

// UnidentifiedError is the result of the policy Fail.
type UnidentifiedError struct{ Offset, Producer int64 }

// Error names the record and its producer.
func (e UnidentifiedError) Error() string {
	return fmt.Sprintf("the record at offset %d has the headers of a copy from the target, but it is "+
		"unknown whether producer %d is a mirror or an application", e.Offset, e.Producer)
}

// Signature is a hash of the name of the connector that has written a hop. It is zero in the hops
// of version 0.4.
type Signature uint16

// Sign returns a connector's Signature.
func Sign(connector string) Signature {
	return max(Signature(crc32.ChecksumIEEE([]byte(connector))), 1)
}

// taskID matches the transactional ID that a worker gives to a task: GROUP:CONNECTOR:INDEX.
var taskID = regexp.MustCompile(`^(.+?):(.+):\d+$`)

// authors caches the latest result of identify.
type authors struct {
	evidence  Evidence
	producer  int64
	signature Signature
	latest    author
}

func (a *authors) of(r *kgo.Record, p *path) (_ author, err error) {
	if !r.Attrs.IsTransactional() {
		return application, nil
	}
	var signature Signature
	if p.hasLast {
		signature = p.last.signature
	}
	if r.ProducerID != a.producer || signature != a.signature {
		a.producer, a.signature = r.ProducerID, signature
		a.latest, err = a.evidence.identify(r.ProducerID, signature)
	}
	return a.latest, err
}

// identify judges a producer by its transactional ID.
func (e Evidence) identify(producer int64, signature Signature) (author, error) {
	id, err := e.TransactionalID(producer)
	if id == "" || err != nil {
		return unidentified, err
	}
	parts := taskID.FindStringSubmatch(id)
	if parts == nil {
		return application, nil
	}
	group, connector := parts[1], parts[2]
	if signature == 0 {
		if exists, err := e.MayHaveWorkers(group); !exists {
			return unidentified, err
		}
		return mirror, nil
	}
	for connector != "" { // both names can contain colons
		if Sign(connector) == signature {
			return mirror, nil
		}
		_, connector, _ = strings.Cut(connector, ":")
	}
	return application, nil
}

// infer judges a transactional record by its last hop.
func (f *Filter) infer(r *kgo.Record, last hop, seen Seen) author {
	equal := last.checksum == cluster.Checksum(r)
	extended := last.verbatim && r.Headers[len(r.Headers)-1].Key != HopHeader
	switch {
	case last.verbatim && !equal && r.Attrs.TimestampType() == 0:
		return application
	case equal && !extended:
		return mirror
	case seen.has(last.ID) && !f.Compacted && f.Unidentified != Forward:
		return mirror // every later copy of the stream was read, so Seen reveals a derived record
	}
	return unidentified
}

// isRestamped reports whether an echo equals its original except for a LogAppendTime, which changes
// its checksum.
func (f *Filter) isRestamped(r *kgo.Record, evidence Evidence) (bool, error) {
	p := f.pathOf(r.Headers)
	if r.Attrs.TimestampType() <= 0 || !p.departed || r.Headers[len(r.Headers)-1].Key != HopHeader {
		return false, nil
	}
	original, err := evidence.Lookup(p.departure.offset)
	if original == nil {
		return false, err
	}
	return bytes.Equal(r.Key, original.Key) && bytes.Equal(r.Value, original.Value), nil
}
