package admin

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

	"odradek/netio/wait"
)

const (
	// outageResponseTimeout limits a request that a node can serve alone.
	outageResponseTimeout = 2 * time.Second
	// outageLeaderTimeout is how long a broker may take to reach the leader. It allows for an
	// election.
	outageLeaderTimeout = 5 * time.Second
	outageRetryInterval = 200 * time.Millisecond
)

// OutageState is the result of a check. If brokers disagree, the highest value applies.
type OutageState int

// The states.
const (
	// OutageUnknown means that no broker responded, or that none supports DescribeQuorum.
	OutageUnknown OutageState = iota
	// OutageConfirmed means that brokers respond, but cannot reach an active controller.
	OutageConfirmed
	// OutageCheckDenied means that the caller may not describe the quorum.
	OutageCheckDenied
	// NoOutage means that a broker reached the active controller.
	NoOutage
)

// DiagnoseOutage finds out whether requests fail because the controller quorum has no leader, and
// which voters are unreachable. It uses new connections with the given client options, and returns
// as soon as one broker reaches the leader. Otherwise it usually takes 5 s.
//
// It never infers a lost quorum from a timeout alone. A broker must be responding and yet fail to
// reach an active controller, and no other broker may reach one.
func DiagnoseOutage(ctx context.Context, options []kgo.Opt) OutageDiagnosis {
	client, err := kgo.NewClient(options...)
	if err != nil {
		return OutageDiagnosis{}
	}
	seeds, _ := client.OptValue(kgo.SeedBrokers).([]string)
	client.Close()
	checking, cancel := context.WithCancel(ctx)
	defer cancel()
	c := &outageCheck{options: options, stop: cancel,
		states: map[string]OutageState{}, brokers: map[int32]string{}}
	c.mutex.Lock()
	for _, seed := range seeds {
		c.visit(checking, seed)
	}
	c.mutex.Unlock()
	c.visits.Wait()
	if ctx.Err() != nil {
		return OutageDiagnosis{}
	}
	return c.conclude(ctx)
}

// outageCheck queries the seeds and every broker that they list, concurrently.
type outageCheck struct {
	options []kgo.Opt
	stop    context.CancelFunc
	visits  sync.WaitGroup

	mutex   sync.Mutex
	states  map[string]OutageState // by address
	brokers map[int32]string
}

// visit starts the query of an address, once. The caller holds the mutex.
func (c *outageCheck) visit(ctx context.Context, address string) {
	if _, visited := c.states[address]; visited {
		return
	}
	c.states[address] = OutageUnknown
	c.visits.Go(func() {
		state := c.query(ctx, address)
		c.mutex.Lock()
		defer c.mutex.Unlock()
		if c.states[address] = state; state > OutageConfirmed {
			c.stop()
		}
	})
}

func (c *outageCheck) query(ctx context.Context, address string) (state OutageState) {
	if !c.discover(ctx, address) {
		return OutageUnknown
	}
	c.with(ctx, address, outageLeaderTimeout, func(ctx context.Context, broker kmsg.Requestor) {
		wait.Until(ctx, outageRetryInterval, func() bool {
			state = outageStateOf(describeQuorumRequest().RequestWith(ctx, broker))
			return state > OutageConfirmed || state == OutageUnknown && ctx.Err() == nil
		})
		if state == OutageUnknown && ctx.Err() != nil {
			state = OutageConfirmed // no response: the broker is still waiting for a controller
		}
	})
	if state == OutageConfirmed && !c.discover(ctx, address) {
		return OutageUnknown // the broker itself has stopped responding
	}
	return state
}

func outageStateOf(response *kmsg.DescribeQuorumResponse, err error) OutageState {
	if err != nil {
		return OutageUnknown
	}
	code := response.ErrorCode
	if code == 0 && len(response.Topics) == 1 && len(response.Topics[0].Partitions) == 1 {
		code = response.Topics[0].Partitions[0].ErrorCode
	}
	switch code {
	case 0:
		return NoOutage
	case kerr.ClusterAuthorizationFailed.Code:
		return OutageCheckDenied
	case kerr.RequestTimedOut.Code, kerr.NotController.Code, kerr.NotLeaderForPartition.Code:
		return OutageConfirmed
	}
	return OutageUnknown
}

// discover reports whether a broker responds, and visits the brokers in its metadata.
func (c *outageCheck) discover(ctx context.Context, address string) (responded bool) {
	c.with(ctx, address, outageResponseTimeout, func(limited context.Context, broker kmsg.Requestor) {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{} // nil would list every topic
		response, err := request.RequestWith(limited, broker)
		if responded = err == nil; !responded {
			return
		}
		c.mutex.Lock()
		defer c.mutex.Unlock()
		for _, b := range response.Brokers {
			c.brokers[b.NodeID] = net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
			c.visit(ctx, c.brokers[b.NodeID])
		}
	})
	return responded
}

// with calls use with a new connection, on which no earlier request can be blocking.
func (c *outageCheck) with(ctx context.Context, address string, timeout time.Duration,
	use func(context.Context, kmsg.Requestor)) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := kgo.NewClient(append(slices.Clip(c.options), kgo.WithContext(ctx),
		kgo.SeedBrokers(address), kgo.RequestTimeoutOverhead(2*timeout))...)
	if err == nil { // otherwise the address is malformed, and counts as unreachable
		defer client.Close()
		use(ctx, client.SeedBrokers()[0])
	}
}

func (c *outageCheck) conclude(ctx context.Context) (d OutageDiagnosis) {
	for _, address := range slices.Sorted(maps.Keys(c.states)) {
		if state := c.states[address]; state > d.State {
			d.State, d.witness = state, address
		}
	}
	if d.State != OutageConfirmed {
		return d
	}
	nodes := c.brokers
	c.with(ctx, d.witness, outageResponseTimeout, func(ctx context.Context, broker kmsg.Requestor) {
		if voters := c.voters(ctx, broker); len(voters) > 0 {
			nodes, d.voters = voters, len(voters)
		}
	})
	d.unreachable = c.unreachable(ctx, nodes)
	return d
}
