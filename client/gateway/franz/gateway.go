package franz

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/netio/wait"
)

const (
	// requestTimeout is the default time after which a silent broker counts as unreachable.
	requestTimeout = 5 * time.Second
	// adminCacheAge is how long kgo routes admin requests by the same metadata, unless they fail.
	// Metadata requests themselves are never served from that cache.
	adminCacheAge = time.Second
)

// Gateway implements gateway.Gateway.
type Gateway struct {
	calls.Client
	ctx        context.Context
	logger     *slog.Logger
	options    []kgo.Opt
	admin      *kgo.Client
	quarantine *quarantine

	usesTLS   bool // the options include kgo.DialTLSConfig
	connected bool // a broker has accepted the TLS and SASL options
}

var _ gateway.Gateway = (*Gateway)(nil)

// New validates the options, which name the seed brokers, and returns a gateway without connecting.
// Cancelling ctx asks it to stop. Options that would break the contract are overridden or rejected.
func New(ctx context.Context, logger *slog.Logger, options ...kgo.Opt) (*Gateway, error) {
	defaults := []kgo.Opt{
		kgo.DialTimeout(requestTimeout),
		kgo.RequestTimeoutOverhead(requestTimeout),
		// kgo adds RequestTimeoutOverhead to this. The sum must fit in the transaction timeout.
		kgo.ProduceRequestTimeout(time.Second),
		kgo.RetryBackoffFn(backoff),
		kgo.RequestRetries(3),
		kgo.AlwaysRetryEOF(),
		kgo.MetadataMinAge(calls.MetadataInterval),
		kgo.ConsiderMissingTopicDeletedAfter(10 * time.Second),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.DisableClientMetrics(),
	}
	g := &Gateway{ctx: ctx, logger: logger, options: append(defaults, options...)}
	parsed, err := g.newClient()
	if err != nil {
		return nil, err
	}
	defer parsed.Close()
	if name := conflictingOption(parsed); name != "" {
		return nil, fmt.Errorf("client options: %w: remove %s", gateway.ErrInvalid, name)
	}
	g.Timeout = 2 * parsed.OptValue(kgo.RequestTimeoutOverhead).(time.Duration)
	g.DeletedAfter = parsed.OptValue(kgo.ConsiderMissingTopicDeletedAfter).(time.Duration)
	g.usesTLS = parsed.OptValue(kgo.DialTLSConfig).(*tls.Config) != nil
	g.quarantine = newQuarantine(g.options, parsed.OptValue(kgo.Dialer).(dialFunc))
	g.options = slices.Concat(g.options, g.quarantine.clientOptions())
	g.admin, err = g.newClient(kgo.MetadataMinAge(adminCacheAge), kgo.MetadataMaxAge(time.Hour))
	if err != nil {
		return nil, err
	}
	g.Backoff = backoff
	g.bind(ctx)
	return g, nil
}

// bind makes ctx the context whose cancellation asks the gateway to stop.
func (g *Gateway) bind(ctx context.Context) {
	g.ctx = ctx
	g.Transport = transport{ctx, g.admin}
	g.Guard = g.guard
}

// Close closes the admin connections. Members, readers and producers are closed by their owners.
func (g *Gateway) Close() {
	g.admin.Close()
	g.quarantine.close()
}

// IgnoreStop implements gateway.Gateway.
func (g *Gateway) IgnoreStop(f func(gateway.Gateway) error) error {
	unstopped := *g
	unstopped.bind(context.WithoutCancel(g.ctx))
	return f(&unstopped)
}

// Now implements gateway.Clock.
func (g *Gateway) Now() time.Time { return time.Now() }

// Sleep implements gateway.Clock.
func (g *Gateway) Sleep(d time.Duration) error {
	if !wait.Sleep(g.ctx, d) {
		return gateway.ErrStopped
	}
	return nil
}

func (g *Gateway) newClient(overrides ...kgo.Opt) (*kgo.Client, error) {
	common := []kgo.Opt{kgo.MaxVersions(versions()), kgo.WithContext(context.WithoutCancel(g.ctx))}
	client, err := clientWith(g.options, common, overrides)
	if err != nil {
		return nil, fmt.Errorf("client options: %w: %w", gateway.ErrInvalid, err)
	}
	return client, nil
}

// versions returns the maximum request versions. It excludes the newer versions of OffsetCommit,
// OffsetFetch and TxnOffsetCommit, which identify topics by ID instead of by name.
func versions() *kversion.Versions {
	v := kversion.Stable()
	v.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	v.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	v.SetMaxKeyVersion(kmsg.TxnOffsetCommit.Int16(), 5)
	return v
}

// conflictingOption returns the name of a client option that breaks the gateway's contract and
// cannot be overridden by a later option, or "" if there is none.
func conflictingOption(client *kgo.Client) string {
	switch {
	case client.OptValue(kgo.ConsumerGroup) != "":
		return "kgo.ConsumerGroup"
	case len(client.GetConsumeTopics()) > 0:
		return "kgo.ConsumeTopics and kgo.ConsumePartitions"
	case client.OptValues(kgo.TransactionalID)[1] == true:
		return "kgo.TransactionalID"
	case client.OptValue(kgo.DisableIdempotentWrite) == true:
		return "kgo.DisableIdempotentWrite"
	case client.OptValue(kgo.ManualFlushing) == true:
		return "kgo.ManualFlushing"
	case client.OptValue(kgo.DefaultProduceTopicAlways) == true:
		return "kgo.DefaultProduceTopicAlways"
	case client.OptValue(kgo.AllowAutoTopicCreation) == true:
		return "kgo.AllowAutoTopicCreation"
	}
	return ""
}

// backoff doubles from 10 ms to about 0.4 s. kgo's default reaches 5 s, which delays failover.
func backoff(failures int) time.Duration {
	d := wait.Backoff(failures, 10*time.Millisecond, 320*time.Millisecond)
	return d + rand.N(d/2)
}
