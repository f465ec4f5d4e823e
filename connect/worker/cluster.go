package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/netio/wait"
)

const (
	retryDelayMin   = 500 * time.Millisecond
	connectDelayMax = 2 * time.Second
	// claimDelayMax is long, because all moves from one worker group share a transactional ID.
	claimDelayMax   = 30 * time.Second
	warningInterval = 30 * time.Second
)

// cluster holds the connections that serve control operations, one operation at a time. The herder
// has separate connections.
type cluster struct {
	gateway *franz.Gateway
	store   *herder.Store
	admin   *kadm.Client
}

// newCluster creates the clients. It does not connect.
func newCluster(ctx context.Context, config *Config) (*cluster, error) {
	g, err := franz.New(ctx, config.Logger, config.ClientOptions...)
	if err != nil {
		return nil, err
	}
	admin, err := franz.NewClient(config.ClientOptions...)
	if err != nil {
		g.Close()
		return nil, err
	}
	return &cluster{gateway: g, store: herder.OpenStore(g, config.layout()),
		admin: kadm.NewClient(admin)}, nil
}

// openCluster waits for the brokers, and creates and validates the internal topics.
func openCluster(ctx context.Context, config *Config) (*cluster, error) {
	c, err := newCluster(ctx, config)
	if err != nil {
		return nil, err
	}
	err = c.await(config, func() error {
		if err := c.checkGroup(ctx, config); err != nil {
			return err
		}
		_, err := c.store.List()
		return err
	})
	if err == nil {
		err = c.checkCompacted(ctx, config.layout().Topics())
	}
	if err != nil {
		c.close()
		return nil, err
	}
	c.declareState(config)
	return c, nil
}

// await repeats a step of the startup until it succeeds or fails permanently.
func (c *cluster) await(config *Config, attempt func() error) error {
	return retry(c.gateway, config.Logger, connectDelayMax,
		func() error { return herder.UnlessSealed(attempt()) })
}

// retry implements await. Its delays are random, because attempts can fence each other.
func retry(
	clock gateway.Clock, logger *slog.Logger, delayMax time.Duration, attempt func() error,
) error {
	for failures, warned := 1, (time.Time{}); ; failures++ {
		err := attempt()
		if !gateway.Retriable(err) || errors.Is(err, control.ErrInvalid) ||
			errors.As(err, new(*connect.HaltError)) {
			return err
		}
		if time.Since(warned) > warningInterval {
			logger.Warn("waiting for the cluster", "error", err)
			warned = time.Now()
		}
		delay := rand.N(wait.Backoff(failures, retryDelayMin, delayMax))
		if err := clock.Sleep(delay); err != nil {
			return err
		}
	}
}

// checkGroup rejects the group of Java workers even while it is empty, because they could not
// rejoin it while it has other members.
func (c *cluster) checkGroup(ctx context.Context, config *Config) error {
	if config.foreground {
		return nil
	}
	described, err := c.admin.DescribeGroups(ctx, config.Group)
	if described[config.Group].ProtocolType == "connect" {
		return fmt.Errorf("group %q belongs to Java workers: %w", config.Group, herder.ErrForeign)
	} else if err != nil {
		// Prefer the gateway's error, which tells whether a failure to connect is permanent.
		_, cause := c.gateway.CountMembers(config.Group)
		return cmp.Or(cause, err)
	}
	return nil
}

// checkCompacted rejects topics whose retention would delete connectors or offsets. It skips a
// topic that it cannot describe, so that the worker does not need the DescribeConfigs permission.
func (c *cluster) checkCompacted(ctx context.Context, topics []string) error {
	described, _ := c.admin.DescribeTopicConfigs(ctx, topics...)
	for _, topic := range described {
		for _, setting := range topic.Configs {
			if value := setting.MaybeValue(); setting.Key == "cleanup.policy" && value != "compact" {
				return fmt.Errorf("internal topic %q has cleanup.policy=%s, which would lose the "+
					"worker's state; set it to compact, or choose another topic", topic.Name, value)
			}
		}
	}
	return nil
}

func (c *cluster) close() {
	c.store.Close()
	c.admin.Close()
	c.gateway.Close()
}
