package truncation

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Harmless reports whether err is a kgo.ErrDataLoss that affects no record below next, the offset
// after the last record that the caller received. The caller can then continue to poll.
func Harmless(err error, next int64) bool {
	loss, ok := errors.AsType[*kgo.ErrDataLoss](err)
	return ok && next <= loss.ResetTo && loss.ResetTo < loss.ConsumedTo
}
