package batch

import (
	"fmt"

	"odradek/core/kafka"
)

// Decompress calls decompress and adds context to its error.
func (c *Codecs) Decompress(dst []byte, codec Codec, src []byte, maxBytes int) ([]byte, error) {
	out, err := c.decompress(dst, codec, src, maxBytes)
	if err != nil {
		return dst, fmt.Errorf("decompress %d bytes of %v: %w", len(src), codec, err)
	}
	return out, nil
}

// Compress calls Codecs.Compress with new scratch memory.
func Compress(codec Codec, level int, src []byte) []byte {
	return new(Codecs).Compress(nil, codec, level, src)
}

// Decompress calls Codecs.Decompress with new scratch memory.
func Decompress(codec Codec, src []byte, maxBytes int) ([]byte, error) {
	return new(Codecs).Decompress(nil, codec, src, maxBytes)
}

// Kafka's defaults for the topic settings in Rules.
const (
	// DefaultMaxMessageBytes is 1 MiB plus the 12-byte prefix.
	DefaultMaxMessageBytes = 1<<20 + PrefixSize
	// DefaultBeforeMaxMs allows records of any age.
	DefaultBeforeMaxMs = 1<<63 - 1
	// DefaultAfterMaxMs is an hour. Source: KIP-937.
	DefaultAfterMaxMs = 60 * 60 * 1000
)

// DefaultRules returns Kafka's default rules at time now, for a Produce version that allows zstd.
func DefaultRules(now kafka.Timestamp) Rules {
	return Rules{
		Now:             now,
		BeforeMaxMs:     DefaultBeforeMaxMs,
		AfterMaxMs:      DefaultAfterMaxMs,
		MaxMessageBytes: DefaultMaxMessageBytes,
		ProduceVersion:  ZstdVersionMin,
		DecompressedMax: DefaultDecompressedMax,
		Codecs:          new(Codecs),
	}
}
