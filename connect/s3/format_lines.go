package s3

import (
	"bytes"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// linesFormat writes one record on each line.
type linesFormat struct {
	// Raw writes bytes and strings as they are, instead of JSON.
	Raw                        bool
	RawExtension, RawSeparator string
	JSON                       data.JSONFormat
	// Compression is none, gzip or zstd. Level applies to gzip.
	Compression string
	Level       int

	compressor interface {
		io.WriteCloser
		Reset(io.Writer)
	}
}

// Extension implements objectFormat.
func (l *linesFormat) Extension() string {
	suffix := map[string]string{"gzip": ".gz", "zstd": ".zst"}[l.Compression]
	if l.Raw {
		return l.RawExtension + suffix
	}
	return ".json" + suffix
}

// Append implements objectFormat.
func (l *linesFormat) Append(dst []byte, v data.Value) (_ []byte, err error) {
	if !l.Raw {
		dst, err = l.JSON.Append(dst, v)
		return append(dst, '\n'), err
	}
	switch raw := convert.UnquoteDocument(v).Data.(type) {
	case []byte:
		return append(append(dst, raw...), l.RawSeparator...), nil
	case string:
		return append(append(dst, raw...), l.RawSeparator...), nil
	}
	return dst, errors.New("ByteArrayFormat needs bytes; set value.converter to ByteArrayConverter")
}

// Compatible implements objectFormat.
func (*linesFormat) Compatible(_, _ *data.Schema) bool { return true }

// Encode implements objectFormat.
func (l *linesFormat) Encode(b *objectBuffer) (_ []byte, err error) {
	var out bytes.Buffer
	switch {
	case l.compressor != nil:
		l.compressor.Reset(&out)
	case l.Compression == "gzip":
		l.compressor, err = gzip.NewWriterLevel(&out, l.Level)
	case l.Compression == "zstd":
		l.compressor, err = zstd.NewWriter(&out,
			zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true))
	default:
		return bytes.Join(b.chunks, nil), nil
	}
	if err != nil {
		return nil, err
	}
	defer l.compressor.Reset(io.Discard)
	for _, chunk := range b.chunks {
		if _, err := l.compressor.Write(chunk); err != nil {
			return nil, err
		}
	}
	err = l.compressor.Close()
	return out.Bytes(), err
}

// Decode implements objectFormat.
func (l *linesFormat) Decode(object []byte) (_ []byte, err error) {
	var r io.Reader
	switch l.Compression {
	case "gzip":
		r, err = gzip.NewReader(bytes.NewReader(object))
	case "zstd": // without concurrency, the reader need not be closed
		r, err = zstd.NewReader(bytes.NewReader(object), zstd.WithDecoderConcurrency(1))
	default:
		return object, nil
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, objectBytesMax))
}

// Normalize implements objectFormat.
func (*linesFormat) Normalize(record []byte, _ *data.Schema) []byte { return record }
