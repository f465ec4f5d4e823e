package table

import (
	"encoding/binary"
	"errors"
)

// Requests and responses share this layout. A new format must set an unused flag.
//
//	| flags u8 | partition i32 | hash 16 bytes | primary key or right value |
const headerBytes = 1 + 4 + len(valueHash{})

// The flags of a response.
const (
	foundFlag = 1 << iota
	quietFlag
)

// foreignSubscriber identifies the version of a left row that a message belongs to.
type foreignSubscriber struct {
	Partition int32 // the partition of the left task, to which responses are sent
	Hash      valueHash
}

// foreignRequest is the value of a record in the subscription topic.
type foreignRequest struct {
	foreignSubscriber
	Action     foreignAction
	PrimaryKey []byte
}

// Append appends the encoded request to dst.
func (r foreignRequest) Append(dst []byte) []byte {
	return append(appendHeader(dst, byte(r.Action), r.foreignSubscriber), r.PrimaryKey...)
}

// parseForeignRequest decodes a request, which aliases data.
func parseForeignRequest(data []byte) (foreignRequest, error) {
	subscriber, err := parseHeader(data, byte(allActions))
	if err != nil {
		return foreignRequest{}, err
	}
	return foreignRequest{subscriber, foreignAction(data[0]), data[headerBytes:]}, nil
}

// foreignResponse is the value of a record in the response topic.
type foreignResponse struct {
	foreignSubscriber
	// Found reports whether the right row exists, and Value is its value.
	Found bool
	Value []byte
	// Quiet suppresses the tombstone for a missing right row, unless the join still has a result for
	// the left row. Such a result remains if the response that would have deleted it was discarded as
	// stale.
	Quiet bool
}

// Append appends the encoded response to dst.
func (r foreignResponse) Append(dst []byte) []byte {
	var flags byte
	if r.Found {
		flags |= foundFlag
	}
	if r.Quiet {
		flags |= quietFlag
	}
	return append(appendHeader(dst, flags, r.foreignSubscriber), r.Value...)
}

// parseForeignResponse decodes a response, which aliases data.
func parseForeignResponse(data []byte) (foreignResponse, error) {
	subscriber, err := parseHeader(data, foundFlag|quietFlag)
	if err != nil {
		return foreignResponse{}, err
	}
	return foreignResponse{
		foreignSubscriber: subscriber, Value: data[headerBytes:],
		Found: data[0]&foundFlag != 0, Quiet: data[0]&quietFlag != 0,
	}, nil
}

func appendHeader(dst []byte, flags byte, s foreignSubscriber) []byte {
	dst = binary.BigEndian.AppendUint32(append(dst, flags), uint32(s.Partition))
	return append(dst, s.Hash[:]...)
}

func parseHeader(data []byte, knownFlags byte) (foreignSubscriber, error) {
	if len(data) >= headerBytes && data[0]&^knownFlags == 0 {
		if partition := int32(binary.BigEndian.Uint32(data[1:])); partition >= 0 {
			return foreignSubscriber{partition, valueHash(data[5:headerBytes])}, nil
		}
	}
	return foreignSubscriber{}, errors.New("malformed foreign-key join message: " +
		"only this join may write to its internal topics")
}
