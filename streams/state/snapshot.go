package state

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net/url"
	"slices"
)

// A snapshot is a sequence of blocks:
//
//	length u32 | payload | CRC-32 u32
//
// The first payload is snapshotFormat, the file's name and the checkpoint; the last is empty; the
// others hold keys and values, each after its length as a uvarint. Each block's checksum covers all
// payloads up to and including its own, so it also detects missing and reordered blocks.
const (
	snapshotFormat = "odradek streams snapshot 1\n"
	// blockBytes is the payload size after which a block ends.
	blockBytes = 64 << 10
)

// snapshotName returns a file name that is short and free of separators for any store name. The
// hash distinguishes names that differ only in case or after the first 100 bytes.
func snapshotName(at Location) string {
	hash := sha256.Sum256([]byte(at.Name))
	return fmt.Sprintf("%.100s-%d-%x.snapshot", url.QueryEscape(at.Name), at.Partition, hash[:8])
}

func (s *memoryStore) writeSnapshot(w io.Writer) error {
	payload, err := binary.Append([]byte(snapshotFormat+s.file), binary.BigEndian, s.checkpoint)
	var checksum uint32
	var block []byte
	endBlock := func() {
		checksum = crc32.Update(checksum, crc32.IEEETable, payload)
		block = binary.BigEndian.AppendUint32(block[:0], uint32(len(payload)))
		block = binary.BigEndian.AppendUint32(append(block, payload...), checksum)
		payload = payload[:0]
		if err == nil {
			_, err = w.Write(block)
		}
	}
	endBlock()
	s.contents.ascend(nil, nil, func(key, value []byte) bool {
		if payload = appendField(appendField(payload, key), value); len(payload) >= blockBytes {
			endBlock()
		}
		return err == nil
	})
	if len(payload) > 0 {
		endBlock()
	}
	endBlock()
	return err
}

func readSnapshot(r io.Reader, name string) (*tree, Checkpoint, error) {
	blocks := blockReader{reader: bufio.NewReader(r)}
	var checkpoint Checkpoint
	payload, err := blocks.next()
	if err != nil {
		return nil, checkpoint, err
	}
	header := snapshotFormat + name
	if len(payload) < len(header) || string(payload[:len(header)]) != header {
		return nil, checkpoint, fmt.Errorf("%w: snapshot of another format or store", ErrCorrupt)
	}
	if _, err := binary.Decode(payload[len(header):], binary.BigEndian, &checkpoint); err != nil {
		return nil, checkpoint, fmt.Errorf("%w: truncated checkpoint", ErrCorrupt)
	}
	contents := newTree()
	for {
		if payload, err = blocks.next(); err != nil || len(payload) == 0 {
			return contents, checkpoint, err
		}
		for len(payload) > 0 {
			key, rest := cutField(payload)
			value, rest := cutField(rest)
			if value == nil {
				return nil, checkpoint, fmt.Errorf("%w: truncated entry", ErrCorrupt)
			}
			contents.set(key, value)
			payload = rest
		}
	}
}

func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// cutField splits a length-prefixed field from data. It returns nil if data does not start with a
// whole field.
func cutField(data []byte) (field, rest []byte) {
	length, n := binary.Uvarint(data)
	if n <= 0 || length > uint64(len(data)-n) {
		return nil, nil
	}
	return data[n:][:length], data[n:][length:]
}

type blockReader struct {
	reader   io.Reader
	buffer   []byte
	checksum uint32
}

// next returns a verified payload, which is valid until the next call.
func (b *blockReader) next() ([]byte, error) {
	if err := b.read(4); err != nil {
		return nil, err
	}
	length := int64(binary.BigEndian.Uint32(b.buffer))
	if err := b.read(length + 4); err != nil {
		return nil, err
	}
	b.checksum = crc32.Update(b.checksum, crc32.IEEETable, b.buffer[:length])
	if b.checksum != binary.BigEndian.Uint32(b.buffer[length:]) {
		return nil, fmt.Errorf("%w: checksum mismatch", ErrCorrupt)
	}
	return b.buffer[:length], nil
}

// read reads length bytes into the buffer. It grows the buffer as data arrives, because length may
// be corrupt.
func (b *blockReader) read(length int64) error {
	for b.buffer = b.buffer[:0]; length > 0; length -= blockBytes {
		start, n := len(b.buffer), int(min(length, blockBytes))
		b.buffer = slices.Grow(b.buffer, n)[:start+n]
		if _, err := io.ReadFull(b.reader, b.buffer[start:]); err != nil {
			return fmt.Errorf("read snapshot: %w", err)
		}
	}
	return nil
}
