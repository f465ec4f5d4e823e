package apprun

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
	"odradek/sim/faultspec"
	"odradek/sim/server"
)

// victim is the machine that a fault's target stands for when the fault is triggered.
type victim struct {
	name string
	// Either broker or process is set. instance is set too if the supervisor runs the process.
	broker   *server.Node
	process  *bridge.Process
	instance *Instance
	// exchange has triggered the fault, or is nil.
	exchange *bridge.Exchange
}

var errOtherMachine = errors.New("the request does not involve the target")

// NeedsInstance reports whether a kind applies to a client only if the supervisor runs it.
func NeedsInstance(k faultspec.Kind) bool {
	return k == faultspec.Kill || k == faultspec.Stop || k == faultspec.Pause || k == faultspec.Expire
}

// checkTarget rejects a fault that can never take effect.
func (n *Nemesis) checkTarget(f Fault) error {
	_, _, isLeader := f.Partition()
	symbolic := isLeader || f.Target == faultspec.AnyApp || f.Target == faultspec.AnyBroker ||
		f.Target == faultspec.Controller
	switch {
	case !symbolic && (n.cluster.Machine(f.Target) == nil || f.Target == bridge.Tester):
		return fmt.Errorf("unknown target; use %s", n.targets())
	case f.TargetsBroker() && f.Kind == faultspec.Isolate && len(n.cluster.Nodes) == 1:
		return errors.New("the only broker has no peers; isolate a client instead")
	case !symbolic && !f.TargetsBroker() && NeedsInstance(f.Kind) && n.apps.Instance(f.Target) == nil:
		return errors.New("the simulator did not start this client; use isolate or disconnect")
	}
	return nil
}

func (n *Nemesis) targets() string {
	var names []string
	for _, machine := range n.cluster.World.Nodes() {
		if machine.Name() != bridge.Tester {
			names = append(names, machine.Name())
		}
	}
	return strings.Join(names, ", ") + ", controller or leader:TOPIC-PARTITION"
}

// resolve finds the victim of a fault. x is the triggering exchange, or nil.
func (n *Nemesis) resolve(f Fault, x *bridge.Exchange) (victim, error) {
	v := victim{exchange: x}
	switch {
	case f.TargetsBroker():
		v.broker = n.findBroker(f, x)
	case f.Target == faultspec.AnyApp:
		v.process = x.Process
	default:
		v.process = n.cluster.Process(f.Target)
	}
	switch {
	case v.broker != nil:
		v.name = v.broker.Name()
	case v.process != nil:
		v.name = v.process.Name
		v.instance = n.apps.Instance(v.name)
	default:
		return v, fmt.Errorf("there is no %s now", f.Target)
	}
	if x != nil && v.broker != x.Broker && v.process != x.Process {
		return v, errOtherMachine
	}
	return v, v.check(f.Kind)
}

func (n *Nemesis) findBroker(f Fault, x *bridge.Exchange) *server.Node {
	if topic, partition, ok := f.Partition(); ok {
		return n.cluster.Leader(topic, kafka.Partition(partition))
	}
	switch f.Target {
	case faultspec.AnyBroker:
		return x.Broker
	case faultspec.Controller:
		return n.cluster.Controller()
	}
	for _, b := range n.cluster.Nodes {
		if b.Name() == f.Target {
			return b
		}
	}
	return nil
}

// check returns an error unless a fault of the given kind can take effect now.
func (v victim) check(k faultspec.Kind) error {
	var running bool
	switch {
	case v.broker != nil:
		running = v.broker.Up()
	case NeedsInstance(k):
		running = v.process.Alive() && v.instance != nil && v.instance.Running()
	default:
		running = v.process.Alive()
	}
	if !running {
		return fmt.Errorf("%s is not running", v.name)
	}
	return nil
}
