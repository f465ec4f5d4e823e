package oracle

//tidy:allow module-import an oracle that unpacked with core/batch would share its mistakes
import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// codecNames is indexed by the compression bits of a batch's attributes.
var codecNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

const (
	codecNone = iota
	codecGzip
	codecSnappy
	codecLZ4
	codecZstd
)

// xerialHeader starts the block framing of Java's snappy streams: a magic string, then the version
// and the oldest compatible version, both int32.
const xerialHeader = "\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01"

// maxDecompressedBytes limits the decompressed size of a batch.
const maxDecompressedBytes = 64 << 20

// Compress compresses a batch's records with the given codec. For snappy, raw omits the xerial
// framing, as librdkafka and the Go clients do.
func Compress(codec int64, raw bool, plain []byte) ([]byte, error) {
	var out bytes.Buffer
	switch codec {
	case codecNone:
		return plain, nil
	case codecGzip:
		writer := gzip.NewWriter(&out)
		_, err := writer.Write(plain)
		return closeInto(&out, writer, err)
	case codecSnappy:
		block := snappy.Encode(nil, plain)
		if raw {
			return block, nil
		}
		framed := binary.BigEndian.AppendUint32([]byte(xerialHeader), uint32(len(block)))
		return append(framed, block...), nil
	case codecLZ4:
		writer := lz4.NewWriter(&out)
		_, err := writer.Write(plain)
		return closeInto(&out, writer, err)
	case codecZstd:
		writer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return writer.EncodeAll(plain, nil), nil
	}
	return nil, fmt.Errorf("unknown codec %d", codec)
}

func closeInto(out *bytes.Buffer, writer io.Closer, err error) ([]byte, error) {
	if err == nil {
		err = writer.Close()
	}
	return out.Bytes(), err
}

// Decompress decompresses a batch's records.
func Decompress(codec int, packed []byte) ([]byte, error) {
	switch codec {
	case codecNone:
		return packed, nil
	case codecGzip:
		reader, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(io.LimitReader(reader, maxDecompressedBytes))
	case codecSnappy:
		return unpackSnappy(packed)
	case codecLZ4:
		return unpackLZ4(packed)
	case codecZstd:
		reader, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(maxDecompressedBytes))
		if err != nil {
			return nil, err
		}
		defer reader.Close()
		return reader.DecodeAll(packed, nil)
	}
	return nil, fmt.Errorf("unknown codec %d", codec)
}

// unpackLZ4 ignores the frame's content checksum, as Kafka does.
func unpackLZ4(packed []byte) ([]byte, error) {
	reader := lz4.NewReader(bytes.NewReader(packed))
	plain, err := io.ReadAll(io.LimitReader(reader, maxDecompressedBytes))
	if errors.Is(err, lz4.ErrInvalidFrameChecksum) {
		return plain, nil
	}
	return plain, err
}

func unpackSnappy(packed []byte) ([]byte, error) {
	if len(packed) < len(xerialHeader) || !bytes.HasPrefix(packed, []byte(xerialHeader[:8])) {
		return snappy.Decode(nil, packed)
	}
	var plain []byte
	for rest := packed[len(xerialHeader):]; len(rest) > 0; {
		if len(rest) < 4 {
			return nil, io.ErrUnexpectedEOF
		}
		length := binary.BigEndian.Uint32(rest)
		rest = rest[4:]
		if uint64(length) > uint64(len(rest)) {
			return nil, io.ErrUnexpectedEOF
		}
		block, err := snappy.Decode(nil, rest[:length])
		if err != nil {
			return nil, err
		}
		plain, rest = append(plain, block...), rest[length:]
	}
	return plain, nil
}
