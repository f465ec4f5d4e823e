package mirror

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// author is the kind of producer of a record with route headers.
type author uint8

const (
	authorUnidentified author = iota
	authorApplication
	authorMirror
)

// routePolicy decides about a record that is an echo if a mirror has written it, which is unknown.
type routePolicy string

// The policies. The zero value is like policyFail.
const (
	policyFail    routePolicy = "fail"
	policySkip    routePolicy = "skip"
	policyForward routePolicy = "copy"
)

// unidentifiedError is the result of policyFail.
type unidentifiedError struct{ Offset, Producer int64 }

// Error names the record and its producer.
func (e unidentifiedError) Error() string {
	return fmt.Sprintf("the record at offset %d has the headers of a copy from the target, but it is "+
		"unknown whether producer %d is a mirror or an application", e.Offset, e.Producer)
}

// signature is a hash of the name of the connector that has written a hop. It is zero in the hops
// of version 0.4.
type signature uint16

// signatureOf returns a connector's signature.
func signatureOf(connector string) signature {
	return max(signature(crc32.ChecksumIEEE([]byte(connector))), 1)
}

// taskTransactionalID matches the transactional ID that a worker gives to a task:
// GROUP:CONNECTOR:INDEX.
var taskTransactionalID = regexp.MustCompile(`^(.+?):(.+):\d+$`)

// authors caches the latest result of identify.
type authors struct {
	evidence  routeEvidence
	producer  int64
	signature signature
	latest    author
}

func (a *authors) of(r *kgo.Record, p *routePath) (_ author, err error) {
	if !r.Attrs.IsTransactional() {
		return authorApplication, nil
	}
	var signature signature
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
func (e routeEvidence) identify(producer int64, signature signature) (author, error) {
	id, err := e.TransactionalID(producer)
	if id == "" || err != nil {
		return authorUnidentified, err
	}
	parts := taskTransactionalID.FindStringSubmatch(id)
	if parts == nil {
		return authorApplication, nil
	}
	group, connector := parts[1], parts[2]
	if signature == 0 {
		if exists, err := e.MayHaveWorkers(group); !exists {
			return authorUnidentified, err
		}
		return authorMirror, nil
	}
	for connector != "" { // both names can contain colons
		if signatureOf(connector) == signature {
			return authorMirror, nil
		}
		_, connector, _ = strings.Cut(connector, ":")
	}
	return authorApplication, nil
}

// infer judges a transactional record by its last hop. That may not suffice if the opposite mirror
// has transforms or is of version 0.4 or earlier, or if a topic with LogAppendTime has lost the
// original to compaction or retention.
func (f *routeFilter) infer(r *kgo.Record, last hop, seen seenHops) author {
	equal := last.checksum == recordChecksum(r)
	extended := last.verbatim && r.Headers[len(r.Headers)-1].Key != hopHeader
	switch {
	case last.verbatim && !equal && r.Attrs.TimestampType() == 0:
		return authorApplication
	case equal && !extended:
		return authorMirror
	case seen.has(last.ID) && !f.Compacted && f.Unidentified != policyForward:
		// Every later copy of the stream was read, so seen reveals a derived record.
		return authorMirror
	}
	return authorUnidentified
}

// isRestamped reports whether an echo equals its original except for a LogAppendTime, which changes
// its checksum.
func (f *routeFilter) isRestamped(r *kgo.Record, evidence routeEvidence) (bool, error) {
	p := f.pathOf(r.Headers)
	if r.Attrs.TimestampType() <= 0 || !p.departed || r.Headers[len(r.Headers)-1].Key != hopHeader {
		return false, nil
	}
	original, err := evidence.Lookup(p.departure.offset)
	if original == nil {
		return false, err
	}
	return bytes.Equal(r.Key, original.Key) && bytes.Equal(r.Value, original.Value), nil
}
