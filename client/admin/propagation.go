package admin

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/netio/wait"
)

// propagationMax is how long a healthy broker may take to learn of a metadata change.
const propagationMax = 2 * time.Second

// RetryUnknown calls find, and repeats it briefly while its error wraps unknown. In a cluster of
// several brokers, the one that responds may not yet know what the previous command created.
func RetryUnknown(ctx context.Context, client *kgo.Client, unknown error, find func() error) error {
	return wait.Retry(ctx, propagationMax/10, propagationMax, func(err error) bool {
		return errors.Is(err, unknown) && len(RegisteredBrokers(ctx, AnyBroker(client))) > 1
	}, find)
}
