package cluster

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// appendPrincipal writes a principal as Kafka's nodes send it to each other: a version, then a
// struct of compact strings.
//
//	+---------+---------------+---------------+----------------+------+
//	| int16 0 | type, compact | name, compact | token? 1 byte  | tags |
//	+---------+---------------+---------------+----------------+------+
func appendPrincipal(p kafka.Principal) []byte {
	bytes := []byte{0, 0}
	for _, text := range []string{p.Type, p.Name} {
		bytes = binary.AppendUvarint(bytes, uint64(len(text))+1)
		bytes = append(bytes, text...)
	}
	return append(bytes, 0, 0)
}

// parsePrincipal reads what appendPrincipal wrote.
func parsePrincipal(bytes []byte) (p kafka.Principal, ok bool) {
	if len(bytes) < 2 || bytes[0] != 0 || bytes[1] != 0 {
		return p, false
	}
	bytes = bytes[2:]
	for _, text := range []*string{&p.Type, &p.Name} {
		length, n := binary.Uvarint(bytes)
		if n <= 0 || length == 0 || length-1 > uint64(len(bytes)-n) {
			return p, false
		}
		*text = string(bytes[n : n+int(length-1)])
		bytes = bytes[n+int(length-1):]
	}
	return p, len(bytes) >= 2
}
