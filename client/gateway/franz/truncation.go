package franz

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

// This file interprets the log truncations that franz-go's consumer reports.
//
// Transaction markers and aborted records advance the consumer's offset without being returned. If
// a log loses only those, the consumer reports kgo.ErrDataLoss although its caller is unaffected.

// IsHarmlessTruncation reports whether err is a kgo.ErrDataLoss that affects no record below next,
// the offset after the last record that the caller received. The caller can then continue to poll.
func IsHarmlessTruncation(err error, next int64) bool {
	loss, ok := errors.AsType[*kgo.ErrDataLoss](err)
	return ok && next <= loss.ResetTo && loss.ResetTo < loss.ConsumedTo
}
