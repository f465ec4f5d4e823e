package offsets

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"

	"odradek/connect"
)

// A Java standalone worker stores a HashMap<byte[], byte[]> with Java's object serialization:
//
//	mapClass | load factor, threshold, block header, buckets (14) | size (4) | key value ... | x
//
// Each key or value is null, or a class description, a length (4) and the bytes.
const (
	mapClass = "\xac\xed\x00\x05sr\x00\x11java.util.HashMap\x05\x07\xda\xc1\xc3\x16\x60\xd1" +
		"\x03\x00\x02F\x00\x0aloadFactorI\x00\x09thresholdxp"
	mapFieldBytes = 14 + 4
	firstArray    = "ur\x00\x02[B\xac\xf3\x17\xf8\x06\x08\x54\xe0\x02\x00\x00xp"
	laterArray    = "uq\x00\x7e\x00\x02" // refers to the class of the first
	nullObject    = "p"
	endOfMap      = "x"
)

var errJavaFile = errors.New("not a complete offset file of a Kafka Connect standalone worker")

// ParseJavaFile returns a connector's offsets in the contents of offset.storage.file.filename.
func ParseJavaFile(contents []byte, connector string) (all []connect.SourceOffset, _ error) {
	rest, isMap := bytes.CutPrefix(contents, []byte(mapClass))
	if len(contents) == 0 {
		return nil, nil
	} else if !isMap || len(rest) < mapFieldBytes {
		return nil, errJavaFile
	}
	for rest = rest[mapFieldBytes:]; string(rest) != endOfMap; {
		key, hasKey := nextArray(&rest)
		value, hasValue := nextArray(&rest)
		if !hasKey || !hasValue {
			return nil, errJavaFile
		}
		// Before Kafka 2.0, the default was to wrap keys and values in JsonConverter's envelope.
		if partition, ok := decodeKey(payload(key), connector); ok && value != nil {
			offset, err := decodeObject(payload(value))
			if err != nil {
				return nil, errJavaFile
			}
			all = append(all, connect.SourceOffset{Partition: partition, Offset: offset})
		}
	}
	return all, nil
}

// nextArray consumes a byte array, or null.
func nextArray(input *[]byte) (array []byte, ok bool) {
	if *input, ok = bytes.CutPrefix(*input, []byte(nullObject)); ok {
		return nil, true
	}
	rest, ok := bytes.CutPrefix(*input, []byte(laterArray))
	if !ok {
		rest, ok = bytes.CutPrefix(*input, []byte(firstArray))
	}
	if !ok || len(rest) < 4 {
		return nil, false
	}
	length, rest := binary.BigEndian.Uint32(rest), rest[4:]
	if int64(length) > int64(len(rest)) {
		return nil, false
	}
	*input = rest[length:]
	return rest[:length], true
}

// payload removes JsonConverter's envelope, if there is one.
func payload(text []byte) []byte {
	var envelope struct{ Schema, Payload json.RawMessage }
	if json.Unmarshal(text, &envelope) == nil && envelope.Schema != nil && envelope.Payload != nil {
		return envelope.Payload
	}
	return text
}
