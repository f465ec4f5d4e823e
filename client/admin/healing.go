package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/healing"
)

// ReadHealing returns the status of self-healing, or nil if the cluster has no healer.
func ReadHealing(ctx context.Context, client kmsg.Requestor) (*healing.Status, error) {
	response, err := describeQuorum(ctx, client, healing.RequestStatus)
	switch {
	case err == nil:
		return healing.ReadStatus(response), nil
	case lacksQuorumAPI(ctx, client):
		return nil, nil
	}
	return nil, err
}

// lacksQuorumAPI reports whether a broker is known to lack DescribeQuorum, as with ZooKeeper.
func lacksQuorumAPI(ctx context.Context, client kmsg.Requestor) bool {
	q := &kmsg.ApiVersionsRequest{ClientSoftwareName: "odradek", ClientSoftwareVersion: "1"}
	response, err := q.RequestWith(ctx, client)
	if err != nil || response.ErrorCode != 0 {
		return false
	}
	return !slices.ContainsFunc(response.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey == kmsg.DescribeQuorum.Int16()
	})
}

// HealingMove returns the healer's description of the reassignment, or nil if it is an operator's.
// The status may be nil.
func (r Reassignment) HealingMove(s *healing.Status) *healing.Move {
	if s == nil {
		return nil
	}
	if i := slices.IndexFunc(s.Running, r.matches); i >= 0 {
		return &s.Running[i]
	}
	return nil
}

// wasHealing reports whether the reassignment is a move of the healer that ended before the status
// was read. The status may be nil.
func (r Reassignment) wasHealing(s *healing.Status) bool {
	return s != nil && slices.ContainsFunc(s.Recent, func(m healing.Move) bool {
		return r.matches(m) && SameBrokers(m.From, r.Original())
	})
}

// IsOperators reports whether someone other than the healer has started the reassignment. The
// status may be nil.
func (r Reassignment) IsOperators(s *healing.Status) bool {
	return r.HealingMove(s) == nil && !r.wasHealing(s)
}

func (r Reassignment) matches(m healing.Move) bool {
	return m.Topic == r.Topic && m.Partition == r.Partition && SameBrokers(m.To, r.Target())
}

// SameBrokers reports whether two replica lists are equal except for their order.
func SameBrokers[A, B ~int32](a []A, b []B) bool {
	return len(a) == len(b) && containsAll(b, a)
}

func containsAll[A, B ~int32](ids []A, wanted []B) bool {
	isMissing := func(id B) bool { return !slices.Contains(ids, A(id)) }
	return !slices.ContainsFunc(wanted, isMissing)
}

// ProbeHealing reads the healer's status through one broker that Probe or Survey found connected to
// the quorum. They do not request it, because they query every broker and the status can be large.
// Afterwards, the healer's moves do not count as under-replication. An operator's still do.
func (h *Health) ProbeHealing(ctx context.Context, client *kgo.Client, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	read := func(broker kmsg.Requestor) error { return h.readHealing(ctx, broker) }
	for _, b := range h.Brokers {
		if b.Quorum.State != nil && withBroker(ctx, client, b.Endpoint, read) == nil {
			return
		}
	}
}

func (h *Health) readHealing(ctx context.Context, broker kmsg.Requestor) (err error) {
	h.Healing, err = ReadHealing(ctx, broker)
	if h.Healing != nil && len(h.UnderReplicated) > 0 {
		h.Discount(h.healingAdditions(ctx, broker))
	}
	for id, b := range h.Brokers {
		switch {
		case b.Replicas > 0:
		case b.Unfenced:
			b.IsEmpty = h.Partitions > 0 && SeesAllTopics(ctx, broker)
		default:
			b.IsEmpty = SeesAllReplicas(ctx, broker, h.Healing, id)
		}
	}
	return err
}

// healingWarnings returns the healer's obstacles.
func (h *Health) healingWarnings() (all []Problem) {
	if h.Healing == nil {
		return nil
	}
	for _, o := range h.Healing.Obstacles {
		all = append(all, Problem{Kind: HealingObstacle, Node: -1, Remedy: o.Remedy,
			Summary: "self-healing: " + DescribeObstacle(o)})
	}
	return all
}

// DescribeObstacle returns the summary of an obstacle, followed by its first partitions.
func DescribeObstacle(o healing.Obstacle) string {
	if len(o.Partitions) == 0 {
		return o.Summary
	}
	return fmt.Sprintf("%s (%s)", o.Summary, AbbreviateSample(o.Partitions, o.PartitionCount))
}

// removalRemedy returns the advice for a broker that is down, if it has no replicas.
func (b *BrokerHealth) removalRemedy(id int32) string {
	if !b.IsEmpty {
		return ""
	}
	return fmt.Sprintf("broker %d has no replicas; restart it or, if it is permanently lost, run "+
		"`odradek cluster remove %[1]d`", id)
}
