package peer

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

var errNoTopic = errors.New("the cluster has no topic")

// IsOutdated reports whether the peer runs Odradek 0.5 or earlier. A peer that does not authorize
// the request counts as current. An error is not logged, because the node may be permanently gone.
//
// Releases 0.5 and 0.6 send the same ApiVersions responses, registrations and heartbeats. But 0.6
// has added a topic setting, so IsOutdated requests that setting for an existing topic. If
// topic is empty, it can identify only a Legacy peer, and returns an error for a later release.
//
//sim:unreached all simulated nodes run this release
func (p *Peer) IsOutdated(t *task.Task, topic string, deadline kafka.Instant) (bool, error) {
	timeout := deadline.Since(t.Now())
	c, err := p.connect(t, deadline)
	if err != nil {
		return false, err
	}
	if p.software != Odradek {
		return p.software == Legacy, nil
	}
	if topic == "" {
		return false, errNoTopic
	}
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Version = 4
	q.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		ConfigNames: []string{config.CompressedBatchValidation}}}
	response, err := c.roundTrip(t, q, timeout)
	if err != nil {
		c.close()
		return false, err
	}
	resources := response.(*kmsg.DescribeConfigsResponse).Resources
	if len(resources) != 1 {
		return false, errBadResponse
	}
	switch code := kafka.ErrorCode(resources[0].ErrorCode); code {
	case kafka.None:
		return len(resources[0].Configs) == 0, nil
	case kafka.ErrTopicAuthorizationFailed:
		return false, nil
	default:
		return false, fmt.Errorf("describe topic %s: %w", topic, code)
	}
}
