package foreignkey

import (
	"encoding/binary"
	"errors"
)

// Requests and responses share this layout. A new format must set an unused flag.
//
//	| flags u8 | partition i32 | hash 16 bytes | primary key or right value |
const headerBytes = 1 + 4 + len(Hash{})

// The flags of a response.
const (
	foundFlag = 1 << iota
	quietFlag
)

// Subscriber identifies the version of a left row that a message belongs to.
type Subscriber struct {
	Partition int32 // the partition of the left task, to which responses are sent
	Hash      Hash
}

// Request is the value of a record in the subscription topic.
type Request struct {
	Subscriber
	Action     Action
	PrimaryKey []byte
}

// Append appends the encoded request to dst.
func (r Request) Append(dst []byte) []byte {
	return append(appendHeader(dst, byte(r.Action), r.Subscriber), r.PrimaryKey...)
}

// ParseRequest decodes a request, which aliases data.
func ParseRequest(data []byte) (Request, error) {
	subscriber, err := parseHeader(data, byte(allActions))
	if err != nil {
		return Request{}, err
	}
	return Request{subscriber, Action(data[0]), data[headerBytes:]}, nil
}

// Response is the value of a record in the response topic.
type Response struct {
	Subscriber
	// Found reports whether the right row exists, and Value is its value.
	Found bool
	Value []byte
	// Quiet suppresses the tombstone for a missing right row, unless the join still has a result for
	// the left row. Such a result remains if the response that would have deleted it was discarded as
	// stale.
	Quiet bool
}

// Append appends the encoded response to dst.
func (r Response) Append(dst []byte) []byte {
	var flags byte
	if r.Found {
		flags |= foundFlag
	}
	if r.Quiet {
		flags |= quietFlag
	}
	return append(appendHeader(dst, flags, r.Subscriber), r.Value...)
}

// ParseResponse decodes a response, which aliases data.
func ParseResponse(data []byte) (Response, error) {
	subscriber, err := parseHeader(data, foundFlag|quietFlag)
	if err != nil {
		return Response{}, err
	}
	return Response{
		Subscriber: subscriber, Value: data[headerBytes:],
		Found: data[0]&foundFlag != 0, Quiet: data[0]&quietFlag != 0,
	}, nil
}

func appendHeader(dst []byte, flags byte, s Subscriber) []byte {
	dst = binary.BigEndian.AppendUint32(append(dst, flags), uint32(s.Partition))
	return append(dst, s.Hash[:]...)
}

func parseHeader(data []byte, knownFlags byte) (Subscriber, error) {
	if len(data) >= headerBytes && data[0]&^knownFlags == 0 {
		if partition := int32(binary.BigEndian.Uint32(data[1:])); partition >= 0 {
			return Subscriber{partition, Hash(data[5:headerBytes])}, nil
		}
	}
	return Subscriber{}, errors.New("malformed foreign-key join message: " +
		"only this join may write to its internal topics")
}
