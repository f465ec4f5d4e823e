package outage

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/base/wait"
)

const (
	// responseTimeout limits a request that a node can serve alone.
	responseTimeout = 2 * time.Second
	// leaderTimeout is how long a broker may take to reach the leader. It allows for an election.
	leaderTimeout = 5 * time.Second
	retryInterval = 200 * time.Millisecond
)

// State is the result of a check. If brokers disagree, the highest value applies.
type State int

// The states.
const (
	// Unknown means that no broker responded, or that none supports DescribeQuorum.
	Unknown State = iota
	// Lost means that brokers respond, but cannot reach an active controller.
	Lost
	// Denied means that the caller may not describe the quorum.
	Denied
	// Healthy means that a broker reached the active controller.
	Healthy
)

// Diagnose checks the quorum over new connections with the given client options. It returns as soon
// as one broker reaches the leader. Otherwise it usually takes 5 s.
func Diagnose(ctx context.Context, options []kgo.Opt) Diagnosis {
	client, err := kgo.NewClient(options...)
	if err != nil {
		return Diagnosis{}
	}
	seeds, _ := client.OptValue(kgo.SeedBrokers).([]string)
	client.Close()
	surveying, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &survey{options: options, stop: cancel,
		states: map[string]State{}, brokers: map[int32]string{}}
	s.mutex.Lock()
	for _, seed := range seeds {
		s.visit(surveying, seed)
	}
	s.mutex.Unlock()
	s.visits.Wait()
	if ctx.Err() != nil {
		return Diagnosis{}
	}
	return s.conclude(ctx)
}

// survey queries the seeds and every broker that they list, concurrently.
type survey struct {
	options []kgo.Opt
	stop    context.CancelFunc
	visits  sync.WaitGroup

	mutex   sync.Mutex
	states  map[string]State // by address
	brokers map[int32]string
}

// visit starts the query of an address, once. The caller holds the mutex.
func (s *survey) visit(ctx context.Context, address string) {
	if _, visited := s.states[address]; visited {
		return
	}
	s.states[address] = Unknown
	s.visits.Go(func() {
		state := s.query(ctx, address)
		s.mutex.Lock()
		defer s.mutex.Unlock()
		if s.states[address] = state; state > Lost {
			s.stop()
		}
	})
}

func (s *survey) query(ctx context.Context, address string) (state State) {
	if !s.discover(ctx, address) {
		return Unknown
	}
	s.with(ctx, address, leaderTimeout, func(ctx context.Context, broker kmsg.Requestor) {
		wait.Until(ctx, retryInterval, func() bool {
			state = stateOf(describeQuorumRequest().RequestWith(ctx, broker))
			return state > Lost || state == Unknown && ctx.Err() == nil
		})
		if state == Unknown && ctx.Err() != nil {
			state = Lost // no response: the broker is still waiting for a controller
		}
	})
	if state == Lost && !s.discover(ctx, address) {
		return Unknown // the broker itself has stopped responding
	}
	return state
}

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: kafka.MetadataTopic, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
}

func stateOf(response *kmsg.DescribeQuorumResponse, err error) State {
	if err != nil {
		return Unknown
	}
	code := response.ErrorCode
	if code == 0 && len(response.Topics) == 1 && len(response.Topics[0].Partitions) == 1 {
		code = response.Topics[0].Partitions[0].ErrorCode
	}
	switch code {
	case 0:
		return Healthy
	case kerr.ClusterAuthorizationFailed.Code:
		return Denied
	case kerr.RequestTimedOut.Code, kerr.NotController.Code, kerr.NotLeaderForPartition.Code:
		return Lost
	}
	return Unknown
}

// discover reports whether a broker responds, and visits the brokers in its metadata.
func (s *survey) discover(ctx context.Context, address string) (responded bool) {
	s.with(ctx, address, responseTimeout, func(limited context.Context, broker kmsg.Requestor) {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{} // nil would list every topic
		response, err := request.RequestWith(limited, broker)
		if responded = err == nil; !responded {
			return
		}
		s.mutex.Lock()
		defer s.mutex.Unlock()
		for _, b := range response.Brokers {
			s.brokers[b.NodeID] = net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
			s.visit(ctx, s.brokers[b.NodeID])
		}
	})
	return responded
}

// with calls use with a new connection, on which no earlier request can be blocking.
func (s *survey) with(ctx context.Context, address string, timeout time.Duration,
	use func(context.Context, kmsg.Requestor)) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := kgo.NewClient(append(slices.Clip(s.options), kgo.WithContext(ctx),
		kgo.SeedBrokers(address), kgo.RequestTimeoutOverhead(2*timeout))...)
	if err == nil { // otherwise the address is malformed, and counts as unreachable
		defer client.Close()
		use(ctx, client.SeedBrokers()[0])
	}
}

func (s *survey) conclude(ctx context.Context) (d Diagnosis) {
	for _, address := range slices.Sorted(maps.Keys(s.states)) {
		if state := s.states[address]; state > d.State {
			d.State, d.witness = state, address
		}
	}
	if d.State != Lost {
		return d
	}
	nodes := s.brokers
	s.with(ctx, d.witness, responseTimeout, func(ctx context.Context, broker kmsg.Requestor) {
		if voters := s.voters(ctx, broker); len(voters) > 0 {
			nodes, d.voters = voters, len(voters)
		}
	})
	d.unreachable = s.unreachable(ctx, nodes)
	return d
}
