package requests

import (
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/requestfuzz"
)

// fakePeer sends inter-node requests with the wrong cluster ID, a stale epoch or the wrong log.
// Brokers must reject them without side effects.
type fakePeer struct{ *harness.Actor }

// NewFakePeer returns the role of a client that sends invalid inter-node requests.
func NewFakePeer(a *harness.Actor) harness.Role {
	a.ExpectsErrors = true
	return &fakePeer{a}
}

func (f *fakePeer) Step(t *task.Task, op *chance.Stream) {
	nodes := f.Run.Cluster.Brokers
	n := nodes[op.Below(uint64(len(nodes)))]
	if versions := op.Fork("curious"); versions.OneIn(20) {
		f.checkAPIVersions(t, n)
		return
	}
	request := f.draw(op, n)
	if request == nil {
		return
	}
	switch {
	case op.OneIn(8):
		frame := harness.Frame(request)
		frame = frame[:len(frame)-1-int(op.Below(4))]
		expectClose(f.Actor, t, n.PeersAddress(), request, frame, "that is truncated")
		return
	case op.OneIn(8) && wire.ForPeers(request.Key()) && n.Up() && n.Serves():
		expectClose(f.Actor, t, n.Address(), request, harness.Frame(request), "that is not for clients")
		return
	}
	incarnation, epoch, ready := n.Incarnations(), quorumEpoch(n), n.Up() && n.Serves()
	led := leadsQuorum(n)
	conn, err := client.Dial(t, f.Options(), n.PeersAddress(), t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	defer conn.Close()
	_, response := conn.Call(t, request)
	if response == nil {
		// A missing response is legal if the node is still looking for its cluster, or if it was deposed
		// as controller and so does not know the request's outcome.
		if conn.Sound() && ready && n.Up() && n.Incarnations() == incarnation &&
			quorumEpoch(n) == epoch && leadsQuorum(n) == led {
			f.Fail("the broker closed the connection after an invalid %s", kmsg.NameForKey(request.Key()))
		}
		return
	}
	if !hasError(response) {
		f.Fail("the broker accepted an invalid %s: %+v", kmsg.NameForKey(request.Key()), request)
	}
}

// checkAPIVersions checks that the controller listener advertises both client and inter-node APIs.
func (f *fakePeer) checkAPIVersions(t *task.Task, n *harness.Node) {
	conn, err := client.Dial(t, f.Options(), n.PeersAddress(), t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	defer conn.Close()
	q := kmsg.NewPtrApiVersionsRequest()
	q.SetVersion(3)
	q.ClientSoftwareName, q.ClientSoftwareVersion = "fake-peer", "1"
	_, response := conn.Call(t, q)
	reply, responded := response.(*kmsg.ApiVersionsResponse)
	if !responded {
		return
	}
	served := func(key int16) bool {
		return slices.ContainsFunc(reply.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
			return k.ApiKey == key
		})
	}
	if reply.ErrorCode != 0 || !served(wire.KeyProduce) || !served(wire.KeyVote) {
		f.Fail("the controller listener advertises unexpected APIs: %+v", reply)
	}
}

// quorumEpoch returns a node's quorum epoch, or 0 if the node is down.
func quorumEpoch(n *harness.Node) kafka.LeaderEpoch {
	if q := n.Quorum(); q != nil {
		return q.Epoch()
	}
	return 0
}

// leadsQuorum reports whether a node leads the quorum. This can change while the epoch does not,
// because a leader may resign.
func leadsQuorum(n *harness.Node) bool {
	q := n.Quorum()
	return q != nil && q.Leads()
}

// hasError reports whether any part of a response has an error code.
func hasError(response kmsg.Response) bool {
	found := false
	requestfuzz.Walk(response, func(name string, field reflect.Value) bool {
		if strings.HasSuffix(name, "ErrorCode") && field.Int() != 0 {
			found = true
		}
		return true
	})
	return found
}
