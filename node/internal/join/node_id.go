package join

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/wiretag"
	"odradek/netio/wait"
)

// retryBackoff is the pause while the cluster to join is starting or electing a leader.
const retryBackoff = 200 * time.Millisecond

// credentialsBackoff is the pause after a KDC or identity provider has failed.
const credentialsBackoff = time.Second

var errNoQuorumLeader = errors.New("the quorum has no leader")

// chooseNodeID returns the ID for a joining node with an empty directory.
func (j *Joiner) chooseNodeID(ctx context.Context, log env.Log, node *config.Node) (
	string, error) {
	j.Waiting("waiting for a node ID: no response from " + strings.Join(j.seeds, ", "))
	var loggedAt time.Time
	for deadline := time.Now().Add(timeout); ; {
		id, err := j.requestNodeID(ctx, node)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		down, pause := errors.Is(err, errUnreachable), retryBackoff
		// The other nodes may be starting too. If they do not, the timeout is an error.
		report := log.Info
		if errors.Is(err, errNoCredentials) { // wait for the KDC or identity provider without limit
			down, pause, deadline = true, credentialsBackoff, time.Now().Add(timeout)
			report = log.Warn
		}
		if !down && !errors.Is(err, errNoQuorumLeader) || time.Now().After(deadline) {
			return strconv.Itoa(int(id)), err
		}
		j.Waiting("waiting for a node ID: " + err.Error())
		if time.Since(loggedAt) >= time.Minute {
			loggedAt = time.Now()
			report("cannot join the cluster yet; retrying", "address", strings.Join(j.seeds, ","),
				"error", err)
		}
		// The first seed may respond although it is cut off from the quorum.
		j.seeds = append(j.seeds[1:], j.seeds[0])
		if !wait.Sleep(ctx, pause) {
			return "", ctx.Err()
		}
	}
}

// requestNodeID obtains a node ID from the cluster. If this node's address is already registered,
// the node is assumed to be returning with a replaced disk, and gets the registered ID. Otherwise
// it reserves an ID above all IDs in use, including those of stopped nodes.
func (j *Joiner) requestNodeID(ctx context.Context, node *config.Node) (int32, error) {
	s, err := j.connect(ctx)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	last := int32(0)
	var brokers, voters []nodeAddress
	for _, b := range s.cluster.Brokers {
		last = max(last, b.NodeID)
		brokers = append(brokers, nodeAddress{b.NodeID, b.Host, uint16(b.Port)})
	}
	if id, ok := registeredID(ctx, node, brokers, lookupHost); ok {
		return id, nil
	}
	quorum, err := s.requestQuorum(nil) // to find controller-only nodes too
	if err != nil || quorum == nil {
		return last + 1, err
	}
	for _, voter := range quorum.Nodes {
		for _, l := range voter.Listeners {
			voters = append(voters, nodeAddress{voter.NodeID, l.Host, l.Port})
		}
	}
	if id, ok := registeredID(ctx, node, voters, lookupHost); ok {
		return id, nil
	}
	state := &quorum.Topics[0].Partitions[0]
	for _, v := range slices.Concat(state.CurrentVoters, state.Observers) {
		last = max(last, v.ReplicaID)
	}
	id := last + 1
	quorum, err = s.requestQuorum(binary.BigEndian.AppendUint32(nil, uint32(id)))
	if quorum != nil {
		quorum.UnknownTags.Each(func(tag uint32, value []byte) {
			if tag == wiretag.NodeID && len(value) == 4 {
				id = int32(binary.BigEndian.Uint32(value))
			}
		})
	}
	return id, err
}

// requestQuorum sends DescribeQuorum. If reserve is not nil, it is sent in the tagged field
// wiretag.NodeID to reserve a node ID. The response is nil if this node is not authorized.
func (s *session) requestQuorum(reserve []byte) (*kmsg.DescribeQuorumResponse, error) {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	if reserve != nil {
		q.UnknownTags.Set(wiretag.NodeID, reserve)
	}
	r := new(kmsg.DescribeQuorumResponse)
	err := s.call(q, r)
	if err == nil && kafka.ErrorCode(r.ErrorCode) == kafka.ErrClusterAuthorizationFailed {
		return nil, nil
	}
	if err != nil || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil, errors.Join(errNoQuorumLeader, err)
	}
	return r, nil
}
