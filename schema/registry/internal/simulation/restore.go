package simulation

import (
	"fmt"
	"maps"
	"time"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
	"odradek/schema"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
	"odradek/sim/chance"
	"odradek/sim/testbed"
)

// Rule uploaded-schema-is-restored: A schema that was uploaded to the bucket survives the loss and
// restore of the cluster.
const ruleRestored = "uploaded-schema-is-restored"

// restoreRun registers distinct schemas, while the cluster loses all disks and is restored.
type restoreRun struct {
	*run
	// lost is set from a disaster until its restore, when clients register nothing.
	lost bool
	// attempts counts the requests, and registered has the acknowledged ones.
	attempts   int
	registered []state.Version
	// latest is the state on which the last acknowledged request was decided.
	latest *state.State
	// copying makes each restore look like a return to a copy of the brokers' files, with instances
	// that are a part of the brokers. With snapshots too, only the clock differs from a restart.
	copying, snapshots bool
	restores           int
}

// unawareGateway is that of a cluster which does not know that it has been restored.
type unawareGateway struct{ gateway.Gateway }

// DescribeAncestry implements gateway.Admin.
func (g unawareGateway) DescribeAncestry(names []string) (ancestry.Report, error) {
	report, err := g.Gateway.DescribeAncestry(names)
	report.Generation = 0
	for i := range report.Topics {
		report.Topics[i].Ancestors = nil
		report.Topics[i].Losses = nil
	}
	return report, err
}

// RunRestores runs one seed with three restores. No ID may be assigned twice, and every schema that
// had time to be uploaded must remain.
func RunRestores(seed uint64, log bool) testbed.Report {
	r := &restoreRun{run: &run{random: chance.New(seed, "registry"), reached: map[string]int{}}}
	r.brokers = 1 + 2*r.below(2)
	r.copying = seed%2 == 0
	r.snapshots = seed%4 == 0
	r.bed = testbed.New(testbed.Config{Seed: seed, Brokers: r.brokers, Instances: 2, Main: r.serve,
		Tiered: true, Log: log})
	r.bed.Operation.Run = r.operate
	r.bed.Run(nil)
	report := r.bed.Close()
	maps.Copy(report.Reached, r.reached)
	return report
}

func (r *restoreRun) operate() {
	r.awaitRegistrations()
	uploaded := r.registered
	r.bed.AwaitUploads()
	for range 3 {
		for _, name := range []string{topic, topic + instance.IDsSuffix} {
			if !r.random.OneIn(3) {
				r.bed.HoldUploads(gateway.TopicPartition{Topic: name})
			}
		}
		r.awaitRegistrations()
		r.loseAndRestore()
	}
	r.awaitRegistrations()
	if r.bed.Failed() {
		return
	}
	for i, v := range r.registered[:len(r.registered)-1] {
		found, err := r.latest.ByID(v.Subject, v.ID)
		switch {
		case err == nil && found.Text == v.Text:
		case i < len(uploaded):
			r.fail(ruleRestored, "ID %d of %s is not restored: %v", v.ID, v.Subject, err)
		default:
			r.reached["schema.lost"]++
		}
	}
}

// loseAndRestore restarts the instances before the restore, after it, or not at all.
func (r *restoreRun) loseAndRestore() {
	r.lost = true
	if r.copying || !r.random.OneIn(3) {
		r.bed.StopAll()
	}
	r.bed.LoseCluster()
	r.restores++
	if r.copying {
		r.bed.Reach("cluster.copied")
	} else if r.random.OneIn(2) {
		r.bed.StartAll(0)
	}
	r.bed.Wait(r.random.Between(0, 2*time.Second))
	r.bed.RestoreCluster()
	r.bed.StartAll(0)
}

func (r *restoreRun) awaitRegistrations() {
	r.lost = false
	wanted := len(r.registered) + 4
	r.await("no registration succeeds", func() bool { return len(r.registered) >= wanted })
}

func (r *restoreRun) serve(p *testbed.Process) error {
	config := instance.Config{Timeout: testbed.TransactionTimeout, Logger: p.Logger,
		ReplicationFactor: int16(r.brokers), IDTick: time.Hour}
	var g gateway.Gateway = p.Gateway
	// A lost disk is replaced by one with another directory ID.
	origin := state.Origin{Directory: fmt.Sprint("disk", r.restores), Copy: fmt.Sprint(r.restores)}
	if r.copying {
		g = unawareGateway{g}
		origin.Directory = "disk"
	}
	if r.snapshots {
		origin = state.Origin{}
		config.IDTick = time.Millisecond // the clients register several schemas per second
	}
	config.Origin = func() state.Origin { return origin }
	follower := instance.NewFollower(g, config)
	defer follower.Close()
	writer := instance.NewWriter(g, follower, config)
	defer writer.Close()
	for p.Gateway.Sleep(r.random.Between(0, 300*time.Millisecond)) == nil {
		if !r.lost {
			r.registerNew(writer)
		} else if follower.Follow() == nil {
			_ = writer.Maintain(follower.Snapshot()) // it fails during the restore
		}
	}
	return nil
}

// registerNew registers a schema that no other request has.
func (r *restoreRun) registerNew(writer *instance.Writer) {
	r.attempts++
	context := choose(r.run, "", fmt.Sprintf(":.c%d:", r.below(8)))
	registration := state.Registration{Subject: fmt.Sprint(context, "s", r.attempts),
		Definition: schema.Definition{Text: schemaText("int", r.attempts)}}
	var v state.Version
	var before *state.State
	request := &instance.Request{Abandoned: func() bool { return r.lost }}
	request.Decide = func(s *state.State) (records []state.Record, err error) {
		before = s
		v, records, err = s.Register(registration)
		return records, err
	}
	writer.Write([]*instance.Request{request})
	if request.Err != nil {
		return
	}
	for _, old := range r.registered {
		if old.ID == v.ID && schema.Qualify(old.Subject, "s") == schema.Qualify(v.Subject, "s") {
			r.fail(ruleID, "%s has ID %d, which %s had", v.Subject, v.ID, old.Subject)
		}
	}
	r.registered = append(r.registered, v)
	r.latest = before
}
