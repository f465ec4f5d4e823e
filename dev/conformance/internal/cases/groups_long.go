package cases

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

const (
	largeGroupSize = 1_000
	groupCount     = 10_000
	// filesPerPartition is the number of files that Odradek keeps open for a partition.
	filesPerPartition = 1
	// offsetsPerGroup gives 100,000 committed offsets in total.
	offsetsPerGroup = 10
	// committerCount is the number of concurrent commits.
	committerCount = 32
	// groupsPerFetch is the number of groups in one OffsetFetch request.
	groupsPerFetch = 500
	// largeGroupTimeout limits each wait in groups-many.
	largeGroupTimeout = 10 * time.Minute
	// timePerKill is added to the timeout of groups-kill-9 for each kill.
	timePerKill = 30 * time.Second
)

// runGroupsMany runs the long check groups-many, whose large groups consume a topic with the given
// number of partitions. It needs one open file per partition. If the limit is below about 12,000,
// it uses fewer partitions and reports this.
func runGroupsMany(ctx context.Context, s *suite.Suite, partitions int) error {
	// The classic and the consumer group share one topic, because the open file limit may be too low
	// for two topics of this size.
	topic := &largeTopic{partitions: partitions}
	s.Timeout = largeGroupTimeout * 2
	return s.Run(ctx, []suite.Case{
		{Name: GroupsMany + "/classic", Run: func(ctx context.Context, s *suite.Suite) error {
			return largeGroup(ctx, s, topic, clients.Classic, rawClassic)
		}},
		{Name: GroupsMany + "/consumer", Run: func(ctx context.Context, s *suite.Suite) error {
			if !s.ConsumerProtocol {
				return errNoConsumerProtocol
			}
			return largeGroup(ctx, s, topic, clients.Consumer, rawConsumer)
		}},
		{Name: GroupsMany + "/load", Run: manyOffsets},
	})
}

// runGroupsKill runs the long check groups-kill-9.
func runGroupsKill(ctx context.Context, s *suite.Suite, kills int) error {
	s.Timeout = time.Duration(kills)*timePerKill + largeGroupTimeout
	return s.Run(ctx, []suite.Case{{Name: GroupsKill,
		Run: func(ctx context.Context, s *suite.Suite) error { return killUnderGroups(ctx, s, kills) }}})
}

// largeTopic is the topic of the large groups. Its name is empty until it is created.
type largeTopic struct {
	name       string
	partitions int
}

// largeGroup starts largeGroupSize members at once, and waits until each partition has exactly one
// owner.
func largeGroup(
	ctx context.Context, s *suite.Suite, topic *largeTopic, protocol string, runMember rawProtocol,
) (err error) {
	if want := uint64(largeGroupSize + 100); openFilesMax() < want {
		return fmt.Errorf("%w: %d connections are needed, but the open file limit is %d", suite.ErrSkip,
			want, openFilesMax())
	}
	if topic.name == "" {
		if err := topic.create(ctx, s); err != nil {
			return err
		}
	}
	name := topic.name
	g := newRawGroup(name+"-"+protocol, name, topic.partitions, largeGroupSize)
	address, err := coordinatorAddress(ctx, s, g.group)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	connections := make([]*rawConnection, largeGroupSize)
	var members sync.WaitGroup
	defer func() {
		if err != nil { // add any member's error, which is the likely cause
			err = errors.Join(context.Cause(ctx), err)
		}
		cancel(nil)
		for _, c := range connections {
			if c != nil {
				_ = c.conn.Close() // unblocks a member that waits for a response
			}
		}
		members.Wait()
	}()
	begin := time.Now()
	for i := range connections {
		if connections[i], err = dialRaw(ctx, address); err != nil {
			return err
		}
		members.Go(func() {
			if err := runMember(ctx, g, connections[i], i); err != nil {
				cancel(fmt.Errorf("member %d: %w", i, err))
			}
		})
	}
	fmt.Fprintf(s.Out, "      %d connections after %v\n", largeGroupSize, since(begin))
	if err := wait.For(ctx, suite.PollInterval, largeGroupTimeout, g.checkStable); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "      %d members own %d partitions after %v\n", largeGroupSize,
		g.partitions, since(begin))
	return awaitCoordinatorStable(ctx, s, g, protocol)
}

// create creates the topic, with fewer partitions if the open file limit requires it. It creates
// half of the partitions and then adds the rest, because Kafka's controller writes at most 10,000
// metadata records per request.
func (t *largeTopic) create(ctx context.Context, s *suite.Suite) error {
	partitions := t.partitions
	if s.Broker != nil && s.Broker.Timeout == server.DefaultTimeout { // the broker is Odradek
		partitions = min(partitions, (int(openFilesMax())-2*largeGroupSize)/filesPerPartition)
	}
	if partitions < t.partitions {
		fmt.Fprintf(s.Out, "      %d partitions, since a process may have only %d files open\n",
			partitions, openFilesMax())
	}
	name, err := s.CreateTopic(ctx, partitions/2)
	if err != nil {
		return err
	}
	// Retry, because the broker may learn of the topic later than the controller.
	err = wait.For(ctx, suite.PollInterval, largeGroupTimeout, func() error {
		return s.Steps(ctx, [2]string{
			fmt.Sprintf("topics alter %s --partitions %d", name, partitions), ""})
	})
	if err != nil {
		return err
	}
	t.name, t.partitions = name, partitions
	return nil
}

func since(begin time.Time) time.Duration { return time.Since(begin).Round(time.Millisecond) }

// awaitCoordinatorStable waits until the coordinator also reports the group as stable.
func awaitCoordinatorStable(ctx context.Context, s *suite.Suite, g *rawGroup,
	protocol string) error {
	client, err := s.Franz().Open()
	if err != nil {
		return err
	}
	defer client.Close()
	r := &groupRun{suite: s, topic: g.topic, group: g.group, admin: kadm.NewClient(client)}
	return wait.For(ctx, suite.PollInterval, stableTimeout, func() error {
		description, err := r.describe(ctx)
		want := groupDescription{protocol, "Stable", largeGroupSize, g.partitions}
		if err == nil && description != want {
			err = fmt.Errorf("the coordinator reports %v, want %v", description, want)
		}
		return err
	})
}

// coordinatorAddress returns the address of a group's coordinator.
func coordinatorAddress(ctx context.Context, s *suite.Suite, group string) (string, error) {
	client, err := s.Franz().Open()
	if err != nil {
		return "", err
	}
	defer client.Close()
	var address string
	err = wait.For(ctx, suite.PollInterval, largeGroupTimeout, func() error {
		found := kadm.NewClient(client).FindGroupCoordinators(ctx, group)[group]
		address = fmt.Sprintf("%s:%d", found.Host, found.Port)
		return found.Err
	})
	return address, err
}

// manyOffsets commits offsets for many groups and kills the broker. It then checks every offset,
// and measures the time until the last group has loaded.
func manyOffsets(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	topic, err := s.CreateTopic(ctx, offsetsPerGroup)
	if err != nil {
		return err
	}
	client, err := s.Franz().Open(kgo.MetadataMinAge(50 * time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	begin := time.Now()
	if err := commitOffsets(ctx, admin, topic); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "      %d offsets of %d groups committed in %v\n", groupCount*offsetsPerGroup,
		groupCount, since(begin))
	s.Broker.Kill()
	begin = time.Now()
	if err := s.Broker.Start(ctx); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "      after kill -9, the broker responded in %v\n", since(begin))
	for from := 0; from < groupCount; from += groupsPerFetch {
		err := wait.Retry(ctx, suite.PollInterval, largeGroupTimeout,
			func(err error) bool { return !errors.Is(err, errWrongOffset) },
			func() error { return checkOffsets(ctx, admin, topic, from) })
		if err != nil {
			return err
		}
	}
	fmt.Fprintf(s.Out, "      the last group after %v\n", since(begin))
	return nil
}

func groupName(topic string, n int) string { return fmt.Sprintf("%s-group-%05d", topic, n) }

// expectedOffset returns a distinct offset for each group and partition.
func expectedOffset(group int, partition int32) int64 {
	return int64(group)*offsetsPerGroup + int64(partition)
}

func commitOffsets(ctx context.Context, admin *kadm.Client, topic string) error {
	var failed clients.FirstError
	var committers sync.WaitGroup
	for first := range committerCount {
		committers.Go(func() {
			for n := first; n < groupCount && failed.Get() == nil; n += committerCount {
				offsets := kadm.Offsets{}
				for partition := range int32(offsetsPerGroup) {
					offsets.AddOffset(topic, partition, expectedOffset(n, partition), -1)
				}
				if err := admin.CommitAllOffsets(ctx, groupName(topic, n), offsets); err != nil {
					failed.Set(fmt.Errorf("%s: %w", groupName(topic, n), err))
				}
			}
		})
	}
	committers.Wait()
	return failed.Get()
}

// errWrongOffset fails the check at once. Other errors of checkOffsets are retried.
var errWrongOffset = errors.New("a committed offset was lost or changed")

// checkOffsets verifies the offsets of up to groupsPerFetch groups, starting at group number from.
func checkOffsets(ctx context.Context, admin *kadm.Client, topic string, from int) error {
	var names []string
	for n := from; n < min(from+groupsPerFetch, groupCount); n++ {
		names = append(names, groupName(topic, n))
	}
	responses := admin.FetchManyOffsets(ctx, names...)
	if err := responses.Error(); err != nil {
		return err
	}
	for i, name := range names {
		for partition := range int32(offsetsPerGroup) {
			got, ok := responses[name].Fetched.Lookup(topic, partition)
			if want := expectedOffset(from+i, partition); !ok || got.Err != nil || got.At != want {
				return fmt.Errorf("%w: %s, partition %d: %d (%w), want %d", errWrongOffset, name,
					partition, got.At, got.Err, want)
			}
		}
	}
	return nil
}
