package logfile

import (
	"archive/zip"
	"bufio"
	"cmp"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
)

// MagicBytes is the length from which a file's format is known.
const MagicBytes = 10

// decoder returns the uncompressed content of a file.
type decoder func(*io.SectionReader) (io.Reader, error)

// detectArchive returns nil for a plain file.
func detectArchive(magic string) decoder {
	has := func(prefix string) bool { return strings.HasPrefix(magic, prefix) }
	switch {
	case has("\x1f\x8b"):
		return func(r *io.SectionReader) (io.Reader, error) { return gzip.NewReader(r) }
	case has("BZh") && (strings.HasSuffix(magic, "1AY&SY") ||
		strings.HasSuffix(magic, "\x17rE8P\x90")):
		return func(r *io.SectionReader) (io.Reader, error) { return bzip2.NewReader(r), nil }
	case has("\x28\xb5\x2f\xfd"):
		return func(r *io.SectionReader) (io.Reader, error) {
			return zstd.NewReader(r, zstd.WithDecoderConcurrency(1)) // has no goroutine to close
		}
	case has("\xfd7zXZ\x00"):
		return unxz
	case has("\x04\x22\x4d\x18"):
		return func(r *io.SectionReader) (io.Reader, error) { return lz4.NewReader(r), nil }
	case has("PK\x03\x04"):
		return unzip
	case has("7z\xbc\xaf"), has("\x1f\x9d"), has("\x89LZO"):
		return func(*io.SectionReader) (io.Reader, error) {
			return nil, errors.New("only gzip, bzip2, xz, zstd, lz4 and zip compression is read")
		}
	}
	return nil
}

func unxz(r *io.SectionReader) (io.Reader, error) {
	// The decoder takes a file that ends between two blocks for complete.
	footer := make([]byte, 2)
	if _, err := r.ReadAt(footer, r.Size()-2); err != nil || string(footer) != "YZ" {
		return nil, cmp.Or(err, io.ErrUnexpectedEOF)
	}
	return xz.NewReader(bufio.NewReader(r))
}

func unzip(r *io.SectionReader) (io.Reader, error) {
	archive, err := zip.NewReader(r, r.Size())
	if err != nil {
		return nil, err
	}
	if len(archive.File) != 1 {
		return nil, fmt.Errorf("a zip archive must contain one file, not %d", len(archive.File))
	}
	return archive.File[0].Open()
}
