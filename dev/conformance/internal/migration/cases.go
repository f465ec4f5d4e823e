package migration

import (
	"context"
	"errors"
	"fmt"
)

// testCase is a sequence of steps that runs under client load, on a cluster that Kafka created.
type testCase struct {
	name string
	// secured selects dynamic voters, dedicated controllers, SASL_SSL, ACLs and two log directories.
	secured bool
	// kerberos selects GSSAPI on all listeners, and ACLs.
	kerberos bool
	// soleVoter makes the first of the three brokers the only controller.
	soleVoter bool
	steps     func(*run, context.Context) error
}

func (c testCase) hasACLs() bool { return c.secured || c.kerberos }

func cases() []testCase {
	return []testCase{
		{name: "static", steps: (*run).roundTrip},
		{name: "secured", steps: (*run).roundTrip, secured: true},
		{name: "kerberos", steps: (*run).roundTrip, kerberos: true},
		{name: "sole-voter", steps: (*run).roundTrip, soleVoter: true},
		{name: "add-broker", steps: (*run).addBroker},
		{name: "new-disks", steps: (*run).newDisks},
		{name: "kill", steps: (*run).killRounds},
	}
}

// roundTrip replaces all nodes with Odradek, and then with Kafka.
func (r *run) roundTrip(ctx context.Context) error {
	for _, with := range []program{odradek, kafka} {
		if err := r.replaceAll(ctx, with); err != nil {
			return err
		}
	}
	if len(r.routes) < 4 {
		return fmt.Errorf("only these pairs of broker and controller were tested: %v", r.routes)
	}
	if r.snapshots == 0 {
		return errors.New("no Kafka node loaded a snapshot that Odradek wrote")
	}
	return nil
}

// addBroker adds an Odradek broker with an empty directory, uses it, and removes it.
func (r *run) addBroker(ctx context.Context) error {
	n, err := r.addNode(true, false)
	if err != nil {
		return err
	}
	n.program = odradek
	if err := r.writeConfig(n); err != nil {
		return err
	}
	if err := r.step(ctx, fmt.Sprint("add ", n),
		phase{"start", func() error { return r.start(ctx, n) }},
		phase{"balance", func() error { return r.command(ctx, "cluster", "balance", "--execute") }},
	); err != nil {
		return err
	}
	id := fmt.Sprint(n.id)
	return r.step(ctx, fmt.Sprint("remove ", n),
		phase{"drain", func() error { return r.command(ctx, "cluster", "drain", id, "--execute") }},
		phase{"stop", func() error {
			n.broker = false
			return n.stop(ctx)
		}},
		phase{"remove", func() error { return r.command(ctx, "cluster", "remove", id) }})
}

// killRounds alternates between killing the active controller and killing another node. Every fifth
// round kills both. One node runs Odradek from the start. In the second half of the rounds, the
// first Kafka node that is killed also restarts as Odradek.
func (r *run) killRounds(ctx context.Context) error {
	if err := r.replace(ctx, r.nodes[0], odradek); err != nil {
		return err
	}
	converted := false
	for round := 1; round <= r.Rounds; round++ {
		standby := r.nodes[(int(r.active.id)+1+round/2%2)%len(r.nodes)]
		victims := []*node{r.active, standby}
		if round%5 != 0 {
			victims = victims[round%2:][:1]
		}
		what := fmt.Sprintf("round %d: kill -9 %v", round, victims)
		for _, n := range victims {
			if n.Kill(); !converted && round > r.Rounds/2 && n.program == kafka {
				n.program, converted = odradek, true
			}
		}
		restart := phase{"restart", func() error { return r.start(ctx, victims...) }}
		phases := []phase{restart}
		if round%3 == 0 && len(victims) == 1 { // delay the restart until the other nodes have taken over
			phases = []phase{{"down", func() error { return nil }}, restart}
		}
		if err := r.step(ctx, what, phases...); err != nil {
			return err
		}
	}
	return r.replaceAll(ctx, kafka)
}
