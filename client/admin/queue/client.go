package queue

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// ErrNotFound means that there is no share group with the given name.
var ErrNotFound = errors.New("the queue does not exist")

// ErrUnsupported means that the cluster does not have share groups enabled.
var ErrUnsupported = errors.New("the cluster does not support queues: the feature share.version " +
	"is not enabled; upgrade every node")

// shareFeature is the feature that enables share groups.
const shareFeature = "share.version"

const (
	// retryInterval is the pause before a request is retried.
	retryInterval = 50 * time.Millisecond
	// retryTimeout limits the retries of one step. It outlasts a leader election.
	retryTimeout = 15 * time.Second
)

// Client administers queues. Its methods block, and are safe for concurrent use.
type Client struct {
	kafka *kgo.Client
	adm   *kadm.Client
}

// ClientOptions returns the options that a client passed to NewClient must have. They keep franz-go
// from caching the absence of a new topic.
func ClientOptions() []kgo.Opt { return []kgo.Opt{kgo.MetadataMinAge(retryInterval)} }

// NewClient wraps a client that was created with ClientOptions.
func NewClient(client *kgo.Client) *Client { return &Client{client, kadm.NewClient(client)} }

// Names returns the names of all queues, sorted.
func (c *Client) Names(ctx context.Context) (names []string, err error) {
	groups, err := admin.ListGroups(ctx, c.kafka, admin.GroupFilter{Types: []string{"Share"}})
	for _, g := range groups {
		if g.Type == "Share" && !IsProgressGroup(g.Name) {
			names = append(names, g.Name)
		}
	}
	return names, err
}

// CheckSupport returns ErrUnsupported unless the cluster has share groups enabled.
func (c *Client) CheckSupport(ctx context.Context) error {
	level, err := c.featureLevel(ctx, shareFeature)
	if err == nil && level == 0 {
		return ErrUnsupported
	}
	return err
}

func (c *Client) featureLevel(ctx context.Context, name string) (int16, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "odradek", "1"
	response, err := request.RequestWith(ctx, c.kafka)
	if err != nil {
		return 0, wrap("fetch API versions", err)
	}
	for _, feature := range response.FinalizedFeatures {
		if feature.Name == name {
			return feature.MaxVersionLevel, nil
		}
	}
	return 0, nil
}

// group describes a share group, or returns ErrNotFound.
func (c *Client) group(ctx context.Context, name string) (g kadm.DescribedShareGroup, err error) {
	err = retry(ctx, func() error {
		groups, err := c.adm.DescribeShareGroups(ctx, name)
		var found bool
		if g, found = groups[name]; !found {
			return cmp.Or(err, admin.ErrMissingResult)
		}
		return g.Err
	})
	if errors.Is(err, kerr.GroupIDNotFound) {
		return g, ErrNotFound
	}
	return g, wrap("describe queue "+name, err)
}

// requireIdle returns an error that wraps kerr.NonEmptyGroup if the group has members.
func requireIdle(op string, g kadm.DescribedShareGroup) error {
	if len(g.Members) == 0 {
		return nil
	}
	return &admin.Error{Op: op, Err: kerr.NonEmptyGroup,
		Detail: "it has " + units.Plural(int64(len(g.Members)), "worker")}
}

// topic returns the metadata of a topic.
func (c *Client) topic(ctx context.Context, name string) (kadm.TopicDetail, error) {
	metadata, err := c.adm.Metadata(ctx, name)
	detail, found := metadata.Topics[name]
	if !found {
		err = cmp.Or(err, admin.ErrMissingResult)
	}
	return detail, wrap("topic "+name, cmp.Or(err, detail.Err))
}

func (c *Client) offsets(topic kadm.TopicDetail) admin.OffsetQuery {
	return admin.OffsetQuery{Client: c.kafka, Topics: kadm.TopicDetails{topic.Topic: topic},
		Timeout: retryTimeout}
}

// retry repeats an idempotent step while it fails with a retriable error code or a lost
// connection, for at most retryTimeout.
func retry(ctx context.Context, step func() error) error { return retryIf(ctx, isTransient, step) }

func retryIf(ctx context.Context, retriable func(error) bool, step func() error) error {
	return wait.Retry(ctx, retryInterval, retryTimeout, retriable, step)
}

func isTransient(err error) bool {
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(shards.Errs) > 0 {
		err = shards.Errs[0].Err
	}
	return kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err) ||
		errors.As(err, new(*net.OpError)) || errors.Is(err, kerr.ConcurrentTransactions)
}

// wrap returns an *admin.Error, or nil if err is nil.
func wrap(op string, err error) error { return wrapDetail(op, err, "") }

// wrapDetail is like wrap, with the error message of a response.
func wrapDetail(op string, err error, detail string) error {
	if err == nil {
		return nil
	}
	return &admin.Error{Op: op, Err: err, Detail: detail}
}
