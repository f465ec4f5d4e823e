package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/storage"
	"odradek/controller/quorum"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

func recoverCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "recover NODE... [flags]",
		Short: "Assess data loss and recover after permanently losing nodes",
		Long: `Show which partitions lose data if the given nodes are permanently lost. A partition
without a surviving replica loses all records that are not in the object store; one without a
surviving ISR member may lose its latest records. Without --execute or --yes this is a dry run.

A cluster that has lost the majority of its voters cannot change its metadata. Restart each
surviving voter once with its usual settings and --lost-voters. The survivors continue from their
own metadata, and the lost nodes can rejoin only with empty log directories. A lost node keeps its
replica assignments, so either reuse its ID, or drain and remove it.

--execute then runs an unclean leader election for each partition without a surviving ISR member.
Records that the new leader lacks are permanently lost. An offline partition without a surviving
replica is recovered from the store (see 'odradek remote') if it is tiered or backed up. Otherwise
it starts empty, once its node runs again. The exit status is 1 if a partition stays offline.

Piped output is tab-separated: partition, surviving replicas, lost records (latest or all) and, if
the store has any of the partitions, the start and end offsets there.`,
		Example: cli.Examples(
			"odradek cluster recover 2 3                # a dry run",
			"odradek serve --lost-voters 2,3            # once, if the quorum majority is lost",
			"odradek cluster recover 2 3 --execute",
		),
		Args: cli.Args(1, NodesMax, "the IDs of the lost nodes"),
	}
	asJSON := cli.JSONFlag(command)
	guard := safety.New(command, k.Console, safety.Execute)
	store := storage.NewRecoverer(k, command)
	command.RunE = func(command *cobra.Command, args []string) error {
		lostNodes, err := cli.ParseNodeIDs(args)
		if err != nil {
			return err
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			c connection.Change, err error) {
			metadata, err := admin.ReadMetadata(ctx, client)
			if err != nil {
				return c, err
			}
			omitEmptySurvivors(ctx, client, metadata, lostNodes)
			l := lossOf(metadata, lostNodes)
			if !admin.SeesAllTopics(ctx, admin.AnyBroker(client)) {
				l.isIncomplete = true
				l.unknown = nil // they may host hidden topics
			}
			if l.lost > 0 {
				l.consult(store)
			}
			return l.change(k, client, store, *asJSON), nil
		})
	}
	return command
}

// loss is the data loss that results from losing some nodes.
type loss struct {
	table *cli.Table
	// intact, stale and lost count the partitions with a surviving ISR member, with only out-of-sync
	// survivors, and with no surviving replica.
	intact, stale, lost int
	// unverified counts the intact partitions whose leader epochs show that the quorum was recovered
	// with --lost-voters. The lost nodes may have had the only copy of their latest records.
	unverified int
	// elect holds the partitions counted in stale, unless all their survivors are offline. empty holds
	// those counted in lost that are offline, and can start empty on a running node.
	elect, empty kadm.TopicsSet
	nodes        []kafka.BrokerID
	// awaited holds the surviving brokers that are down, and whose logs a recovery with --lost-voters
	// has yet to compare.
	awaited []int32
	// unknown holds the given nodes that are not brokers of the cluster, and may be mistyped.
	unknown []kafka.BrokerID
	// isIncomplete is set if ACLs may hide topics.
	isIncomplete bool
	// unreplicated holds the partitions without a surviving replica. Those of stored are in the object
	// store and not counted in lost, and those of offline need it now.
	unreplicated    kadm.TopicsSet
	stored, offline []*tiered.Recovery
	storeErr        error
	// isStoreUnknown is set if the store may have more partitions, so that none may start empty.
	isStoreUnknown bool
}

func lossOf(metadata *kadm.Metadata, lostNodes []kafka.BrokerID) *loss {
	l := &loss{table: &cli.Table{Columns: []string{"partition", "left", "lost"}},
		elect: kadm.TopicsSet{}, empty: kadm.TopicsSet{}, unreplicated: kadm.TopicsSet{},
		nodes: lostNodes}
	running := metadata.Brokers.NodeIDs()
	isRunning := func(id int32) bool { return slices.Contains(running, id) }
	returned := returnedNodes(metadata, isRunning)
	brokers := admin.HealthOf(metadata).Brokers
	for _, id := range lostNodes {
		if brokers[int32(id)] == nil {
			l.unknown = append(l.unknown, id)
		}
	}
	survivors := func(ids []int32) []int32 {
		return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool {
			return slices.Contains(lostNodes, kafka.BrokerID(id))
		})
	}
	for _, topic := range metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			left, extent := survivors(p.Replicas), "all"
			isOnline := func(id int32) bool { return !slices.Contains(p.OfflineReplicas, id) }
			switch {
			case len(survivors(p.ISR)) > 0, returned[p.Leader] && !admin.IsLeaderless(p):
				if l.intact++; p.LeaderEpoch >= quorum.GenerationGap {
					l.unverified++
				}
				continue
			case len(left) > 0:
				l.stale++
				if slices.ContainsFunc(left, isOnline) {
					l.elect.Add(p.Topic, p.Partition)
				}
				extent = "latest"
				if len(p.ISR) == 0 && p.LeaderEpoch >= quorum.GenerationGap {
					l.await(left, running)
				}
			default:
				l.lost++
				l.unreplicated.Add(p.Topic, p.Partition)
				if admin.IsLeaderless(p) && slices.ContainsFunc(p.Replicas, isRunning) {
					l.empty.Add(p.Topic, p.Partition)
				}
			}
			l.table.Add(fmt.Sprintf("%s-%d", p.Topic, p.Partition), selfheal.Brokers(left), extent)
		}
	}
	return l
}

// returnedNodes returns the brokers that run without some of their logs. The logs that they serve
// have survived the loss.
func returnedNodes(metadata *kadm.Metadata, isRunning func(int32) bool) map[int32]bool {
	returned := map[int32]bool{}
	metadata.Topics.EachPartition(func(p kadm.PartitionDetail) {
		for _, id := range p.OfflineReplicas {
			returned[id] = isRunning(id)
		}
	})
	return returned
}

func (l *loss) await(survivors, running []int32) {
	for _, id := range survivors {
		if !slices.Contains(running, id) && !slices.Contains(l.awaited, id) {
			l.awaited = append(l.awaited, id)
		}
	}
}

// consult adds what the object store has of the partitions without a surviving replica.
func (l *loss) consult(store *storage.Recoverer) {
	l.stored, l.offline, l.storeErr = store.Plan(l.unreplicated)
	l.isStoreUnknown = l.storeErr != nil && !store.IsUnused
	if l.isStoreUnknown {
		clear(l.empty)
	}
	if len(l.stored) == 0 {
		return
	}
	l.lost -= len(l.stored)
	byName := map[any]*tiered.Recovery{}
	for _, p := range l.stored {
		byName[p.String()] = p
		l.empty.Delete(p.Topic, int32(p.ID.Partition))
	}
	l.table.Columns = append(l.table.Columns, "store start", "store end")
	for i, row := range l.table.Rows {
		if p := byName[row[0]]; p != nil {
			l.table.Rows[i] = []any{row[0], row[1], "latest", int64(p.Manifest.Start), int64(p.Manifest.End)}
		} else {
			l.table.Rows[i] = append(row, nil, nil)
		}
	}
}

// omitEmptySurvivors removes from the metadata the online replicas that have no records of a
// leaderless partition, so that it counts as completely lost if no other replica survives. It skips
// partitions with a broker that is down, which cannot start empty.
func omitEmptySurvivors(ctx context.Context, client *kgo.Client, m *kadm.Metadata,
	lostNodes []kafka.BrokerID) {
	running := m.Brokers.NodeIDs()
	isDown := func(id int32) bool { return !slices.Contains(running, id) }
	isLost := func(id int32) bool { return slices.Contains(lostNodes, kafka.BrokerID(id)) }
	leaderless := kadm.TopicsSet{}
	m.Topics.EachPartition(func(p kadm.PartitionDetail) {
		isAffected := p.Leader < 0 && slices.ContainsFunc(p.Replicas, isLost)
		if isAffected && len(p.Replicas) > 1 && !slices.ContainsFunc(p.Replicas, isDown) {
			leaderless.Add(p.Topic, p.Partition)
		}
	})
	if len(leaderless) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// Ignore the error: the replicas of a broker that has not responded count as survivors. The
	// request lists no partitions, because the client would omit those without a leader.
	brokers, _ := kadm.NewClient(client).DescribeAllLogDirs(ctx, nil)
	leaderless.Each(func(topic string, partition int32) {
		p := m.Topics[topic].Partitions[partition]
		p.Replicas = slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
			if slices.Contains(p.OfflineReplicas, id) || isLost(id) {
				return false
			}
			replica, _ := brokers[id].LookupPartition(topic, partition)
			return len(brokers[id]) > 0 && replica.Size == 0
		})
		m.Topics[topic].Partitions[partition] = p
	})
}

// change returns the elections and recoveries that the loss needs.
func (l *loss) change(k *connection.Connector, client *kgo.Client, store *storage.Recoverer,
	asJSON bool) (c connection.Change) {
	c.Show = func() error { return l.show(k.Console, asJSON) }
	if len(l.elect) > 0 {
		c.Effects = []string{"elect out-of-sync leaders for " + countOf(l.elect) +
			", and permanently lose the records that they lack"}
	}
	for _, p := range l.offline {
		c.Effects = append(c.Effects, storage.DescribeRecovery(p))
		c.Risks = []string{storage.RecoveryRisk}
	}
	if len(l.empty) > 0 {
		c.Effects = append(c.Effects, "start "+countOf(l.empty)+" with an empty log")
		c.Risks = append(c.Risks, "a partition that starts empty permanently loses its records, even if "+
			"a disk returns, and reuses their offsets; reset the offsets of its consumers")
	}
	for _, id := range l.awaited {
		c.Risks = append(c.Risks, fmt.Sprintf("broker %d is down but not named as lost, and may have "+
			"the records that this would lose; start it first", id))
	}
	c.Basis = []kadm.TopicsSet{l.elect, l.empty, l.unreplicated}
	c.Apply = func(ctx context.Context) error { return l.apply(ctx, k, client, store) }
	return c
}

func (l *loss) show(c *cli.Console, asJSON bool) error {
	if err := c.Print(l.table, asJSON); err != nil {
		return err
	}
	partial := l.stale + len(l.stored)
	fmt.Fprintf(c.Err, "%s: %d intact, %d missing their latest records, %d completely lost\n",
		units.Plural(int64(l.intact+partial+l.lost), "partition"), l.intact, partial, l.lost)
	if l.isIncomplete {
		fmt.Fprintf(c.Err, "warning: topics that this user may not describe are not checked, and may "+
			"lose records too\nhint: %s\n", admin.HiddenTopicsRemedy)
	}
	if l.storeErr != nil {
		fmt.Fprintf(c.Err, "odradek: note: an object store may have records that count as lost: %v\n",
			l.storeErr)
	}
	for _, id := range l.unknown {
		fmt.Fprintf(c.Err, "odradek: note: node %d hosts no replicas; check its ID\n", id)
	}
	if l.unverified > 0 {
		fmt.Fprintf(c.Err, "odradek: note: %s went through a recovery with --lost-voters; if the "+
			"survivors' metadata was behind, records that only the lost nodes had are missing, even from "+
			"a partition that counts as intact\n", units.Plural(int64(l.unverified), "partition"))
	}
	return nil
}
