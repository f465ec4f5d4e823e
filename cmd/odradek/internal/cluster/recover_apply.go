package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/storage"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

// recoveryPollInterval is the pause between two checks of the recovered partitions.
const recoveryPollInterval = 200 * time.Millisecond

// apply recovers what it can, and fails if a partition of the lost nodes stays offline.
func (l *loss) apply(ctx context.Context, k *connection.Connector, client *kgo.Client,
	store *storage.Recoverer) error {
	elected, err := l.electUnclean(ctx, k, client)
	if len(l.offline) > 0 {
		err = errors.Join(err, store.Apply(l.offline))
		for _, p := range l.offline {
			elected.Add(p.Topic, int32(p.ID.Partition))
		}
	}
	if err != nil {
		return err
	}
	// A recovery from the store may have outlasted the context.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*k.Timeout+probeTimeout)
	defer cancel()
	deadline := time.Now().Add(k.Timeout)
	for {
		h, err := admin.ReadHealth(ctx, admin.AnyBroker(client))
		if err != nil {
			return err
		}
		h.Probe(ctx, client, probeTimeout)
		waits, err := l.checkOnline(h, elected)
		if !waits || time.Now().After(deadline) {
			return err
		}
		time.Sleep(recoveryPollInterval)
	}
}

// electUnclean runs the unclean elections, and returns the partitions that have got a leader.
func (l *loss) electUnclean(ctx context.Context, k *connection.Connector, client *kgo.Client) (
	elected kadm.TopicsSet, err error) {
	elected = kadm.TopicsSet{}
	var elections []admin.Election
	add := func(topic string, p int32) {
		elections = append(elections, admin.Election{Placement: admin.Placement{Topic: topic,
			Partition: p}})
	}
	l.elect.Each(add)
	l.empty.Each(add)
	if len(elections) == 0 {
		return elected, nil
	}
	adm := kadm.NewClient(client)
	adm.SetTimeoutMillis(int32(k.Timeout.Milliseconds()))
	if err := admin.ElectLeaders(ctx, adm, kadm.ElectLiveReplica, elections); err != nil {
		return elected, err
	}
	for _, e := range elections {
		if e.Elected {
			elected.Add(e.Topic, e.Partition)
		} else if e.Err != nil && !errors.Is(e.Err, kerr.EligibleLeadersNotAvailable) {
			// checkOnline explains the lack of an eligible leader.
			err = clierr.Wrap(fmt.Sprintf("elect a leader for %s-%d", e.Topic, e.Partition), e.Err)
		}
	}
	fmt.Fprintf(k.Console.Err, "elected a leader for %s\n", countOf(elected))
	return elected, err
}

// checkOnline returns an error if a partition of the lost nodes is offline. waits is set if one of
// those has just been recovered.
func (l *loss) checkOnline(h *admin.Health, recovered kadm.TopicsSet) (waits bool, _ error) {
	isLost := func(id int32) bool { return slices.Contains(l.nodes, kafka.BrokerID(id)) }
	var names []string
	var hint string
	for _, topic := range h.Metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			cause := h.CheckLeader(p, l.empty.Lookup(p.Topic, p.Partition))
			if cause == nil || !slices.ContainsFunc(p.Replicas, isLost) {
				continue
			}
			waits = waits || recovered.Lookup(p.Topic, p.Partition)
			names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
			if hint == "" {
				hint = names[0] + ": " + l.explain(p, cause, isLost)
			}
		}
	}
	if len(names) == 0 {
		return false, nil
	}
	return waits, &cli.Error{Message: "still offline: " + admin.Abbreviate(names), Hint: hint}
}

// explain returns why a partition stays offline, and what to do.
func (l *loss) explain(p kadm.PartitionDetail, cause error, isLost func(int32) bool) string {
	unnamed := slices.DeleteFunc(slices.Clone(p.OfflineReplicas), isLost)
	switch {
	case l.isStoreUnknown && admin.IsLeaderless(p) && l.unreplicated.Lookup(p.Topic, p.Partition):
		return fmt.Sprintf("cannot check the object store for its records: %v; if the topic is not "+
			"in the store, run `odradek leaders elect --unclean --topic %s`", l.storeErr, p.Topic)
	case admin.IsLeaderless(p) && len(unnamed) > 0:
		return fmt.Sprintf("its replicas on the brokers %v are offline too; start those brokers with "+
			"their disks or, if these are lost, name them too", unnamed)
	}
	return cause.Error()
}

func countOf(partitions kadm.TopicsSet) string {
	count := int64(0)
	partitions.Each(func(string, int32) { count++ })
	return units.Plural(count, "partition")
}
