package apprun

import (
	"odradek/sim"
	"odradek/sim/faultspec"
	"odradek/sim/server"
)

// apply causes a fault. It returns the function that ends the fault, or nil if it has no duration.
func (n *Nemesis) apply(k faultspec.Kind, v victim) (undo func()) {
	switch {
	case k == faultspec.Error:
		return func() {} // injectError acts for as long as the fault is active
	case k == faultspec.Delay:
		return v.exchange.Hold()
	case k == faultspec.Disconnect:
		n.disconnect(v)
		return nil
	case k == faultspec.Isolate:
		return n.isolate(n.cluster.Machine(v.name))
	case v.broker != nil:
		return n.applyToBroker(k, v)
	}
	switch k {
	case faultspec.Kill:
		v.instance.Kill()
		return v.instance.KeepDown()
	case faultspec.Stop:
		v.instance.Terminate()
		return v.instance.KeepDown()
	case faultspec.Expire:
		n.sessions.expire(v.process, 0)
	}
	return v.instance.Pause()
}

func (n *Nemesis) applyToBroker(k faultspec.Kind, v victim) (undo func()) {
	b := v.broker
	if k == faultspec.Pause {
		return b.Pause()
	}
	b.KeepDown()
	if k == faultspec.Stop {
		b.Stop()
		return b.ComeBack
	}
	if v.exchange != nil {
		v.exchange.Disconnect() // a response is lost with the broker
	}
	if k == faultspec.Kill {
		b.Kill()
		return b.ComeBack
	}
	b.PowerLoss()
	return func() { n.powerOn(b) }
}

// powerOn restarts a broker, and resets the clients' half-open connections as TCP keepalive would.
// A client would otherwise spend the rest of a short run waiting for one response.
func (n *Nemesis) powerOn(b *server.Node) {
	n.cluster.Disconnect(b)
	b.ComeBack()
}

func (n *Nemesis) disconnect(v victim) {
	switch {
	case v.exchange != nil:
		v.exchange.Disconnect()
	case v.broker != nil:
		n.cluster.Disconnect(v.broker)
	default:
		v.process.Disconnect()
	}
}

// isolate separates a machine from the brokers. An isolated broker remains reachable for clients,
// so it can acknowledge writes that it cannot replicate.
func (n *Nemesis) isolate(machine *sim.Node) (undo func()) {
	eachLink := func(change func(a, b *sim.Node)) {
		for _, b := range n.cluster.Nodes {
			if b.Node != machine {
				change(machine, b.Node)
			}
		}
	}
	eachLink(n.cluster.World.PartitionLink)
	return func() { eachLink(n.cluster.World.RepairLink) }
}

// recoveryText describes the end of a fault. It is empty where the supervisor reports a restart.
func recoveryText(k faultspec.Kind, v victim) string {
	switch {
	case k == faultspec.Pause || k == faultspec.Expire:
		return "resumes"
	case k == faultspec.Isolate:
		return "the network partition ends"
	case k == faultspec.Delay:
		return "the delayed message continues"
	case k == faultspec.Error:
		return "the injected errors end"
	case v.broker != nil:
		return "restarts"
	}
	return ""
}
