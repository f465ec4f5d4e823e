package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// noBrokerStore is the message of addBrokerSettings for a cluster without a store.
const noBrokerStore = "the broker reports no " + config.RemoteStorageURL

// Recoverer gives `odradek cluster recover` access to the store.
type Recoverer struct {
	opener  *bucketOpener
	command *cobra.Command
	// IsUnused is set by Plan if it fails because no cluster seems to have written to the store.
	IsUnused bool
}

// NewRecoverer adds the flags that select a store to a command.
func NewRecoverer(k *connection.Connector, command *cobra.Command) *Recoverer {
	addStoreFlags(command.Flags())
	return &Recoverer{opener: &bucketOpener{c: k.Console, k: k}, command: command}
}

// Plan returns the recoveries of those partitions that the store has, and among them those that are
// offline. It may return some together with an error.
func (r *Recoverer) Plan(lost kadm.TopicsSet) (stored, offline []*tiered.Recovery, err error) {
	err = r.opener.withBucket(r.command, clusterRequired, func(t *task.Task, s *bucketSession) error {
		if _, err := s.checkOwner(t); err != nil {
			_, cause := s.bucket.Owner(t)
			r.IsUnused = errors.Is(cause, env.ErrNotExist) ||
				(errors.Is(cause, env.ErrDenied) && s.brokerPlace() != "")
			return err
		}
		var failed error
		for _, topic := range lost.Sorted() {
			all, err := s.repairClient().Describe(t, topic.Topic)
			if err != nil {
				return err
			}
			all = slices.DeleteFunc(all, func(p tiered.RepairPartition) bool {
				return !lost.Lookup(p.Topic, int32(p.ID.Partition))
			})
			for _, p := range all {
				plan, err := p.PlanRecovery(t)
				if errors.Is(err, tiered.ErrNotStored) {
					break
				} else if err != nil {
					failed = errors.Join(failed, err)
					continue
				}
				stored = append(stored, plan)
				if len(tiered.OfflinePartitions(t, []tiered.RepairPartition{p})) > 0 {
					offline = append(offline, plan)
				}
			}
		}
		return failed
	})
	if failure, ok := errors.AsType[*cli.Error](err); ok && failure.Message == noBrokerStore {
		return nil, nil, nil
	}
	return stored, offline, err
}

// Apply carries out recoveries from Plan.
func (r *Recoverer) Apply(plans []*tiered.Recovery) error {
	return r.opener.withBucket(r.command, clusterRequired, func(t *task.Task, s *bucketSession) error {
		for _, p := range plans {
			p.Client = s.repairClient()
		}
		if err := errors.Join(s.applyRecoveries(t, plans, recoveryWait)...); err != nil {
			return err
		}
		fmt.Fprintf(s.c.Err, "recovered %s from the store\n",
			units.Plural(int64(len(plans)), "partition"))
		return nil
	})
}
