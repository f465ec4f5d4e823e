package franz

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// optionsLock serializes the use of client options. franz-go rewrites the arguments of
// kgo.ProducerBatchCompression in place, and several gateways may share the caller's options.
var optionsLock sync.Mutex

// NewClient is kgo.NewClient for options that are shared with gateways or other goroutines.
func NewClient(options ...kgo.Opt) (*kgo.Client, error) { return clientWith(options) }

// clientWith returns a client with the concatenated options. It is safe for concurrent use.
func clientWith(options ...[]kgo.Opt) (*kgo.Client, error) {
	optionsLock.Lock()
	defer optionsLock.Unlock()
	return kgo.NewClient(slices.Concat(options...)...)
}

// validateOptions is like clientWith, but only applies and validates the options.
func validateOptions(options ...[]kgo.Opt) error {
	optionsLock.Lock()
	defer optionsLock.Unlock()
	return kgo.ValidateOpts(slices.Concat(options...)...)
}
