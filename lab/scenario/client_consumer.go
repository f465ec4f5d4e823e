package scenario

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

func consumerStatements() []*Form {
	args := []Field{consumerArg}
	return []*Form{
		consumerForm(),
		{Name: "poll", Args: args, Example: "poll bob",
			Summary: "Reads and processes the available records. It waits up to 500ms at a partition " +
				"that has none.",
			Options: []Field{
				{Name: "max", Alias: "max.poll.records", Type: Integer(1, RecordsMax),
					Summary: "return at most this many records"},
				{Name: "timeout", Type: clientTimeout,
					Summary: "by default 5s, after up to 1m for joining the group"},
				{Name: "process", Type: Boolean, Default: "true",
					Summary: "false advances the position, but processes the records only at the next " +
						"process or poll"},
			}},
		{Name: "process", Args: args, Example: "process bob",
			Summary: "Processes the records of a poll with process=false."},
		{Name: "consume", Args: args, Example: "consume bob for=10s",
			Summary: "Polls continuously in the background, also after a restart.",
			Options: []Field{{Name: "for", Type: Duration(time.Millisecond, TimeMax),
				Summary: "by default until the run ends"}}},
		{Name: "seek", Example: "seek bob orders-0 beginning", Summary: "Sets a consumer's position.",
			Args: []Field{consumerArg, partitionArg,
				{Name: "offset", Type: seekOffset, Summary: "a number, beginning or end"}}},
	}
}

// seekOffset encodes the ends of a log as ListOffsets does.
var seekOffset = withSynonyms(Integer(0, math.MaxInt32),
	map[string]string{"beginning": "-2", "earliest": "-2", "end": "-1", "latest": "-1"})

func consumerForm() *Form {
	return &Form{
		Name: "consumer", Example: "consumer dave topics=orders group=g", Check: checkConsumer,
		Summary: "Starts a consumer on a machine of its own, and waits until its group has rebalanced. " +
			"The defaults are the Java client's, except for reset and auto-commit.",
		Args: []Field{{Name: "name", Type: Identifier}},
		Options: withConnectionOptions(
			Field{Name: "topics", Alias: "topic", Type: topicOrPartition, Required: true, Repeated: true,
				Summary: "what to read; a consumer that names a partition uses its group only for offsets"},
			Field{Name: "group", Alias: "group.id", Type: Identifier, Summary: "the consumer group"},
			Field{Name: "isolation", Alias: "isolation.level", Default: "read_uncommitted",
				Type:    OneOf("read_uncommitted", "read_committed"),
				Summary: "read_committed hides open and aborted transactions"},
			Field{Name: "reset", Alias: "auto.offset.reset", Type: OneOf("earliest", "latest", "none"),
				Default: "earliest", Summary: "where to read without a valid offset"},
			Field{Name: "auto-commit", Alias: "enable.auto.commit", Type: Boolean, Default: "false",
				Summary: "commit periodically at the start of a poll, before a revocation, and on close"},
			Field{Name: "auto-commit-interval", Alias: "auto.commit.interval.ms", Type: clientTimeout,
				Default: "5s", Summary: "the period of auto-commit"},
			Field{Name: "protocol", Alias: "group.protocol", Type: OneOf("classic", "consumer"),
				Default: "classic", Summary: "consumer is the protocol of KIP-848"},
			Field{Name: "assignor", Alias: "partition.assignment.strategy",
				Type:    OneOf("range", "roundrobin", "cooperative-sticky", "uniform"),
				Summary: "by default range, or uniform in the consumer protocol"},
			Field{Name: "session-timeout", Alias: "session.timeout.ms", Type: clientTimeout,
				Default: "45s", Summary: "when a classic member without heartbeats is removed"},
			Field{Name: "heartbeat", Alias: "heartbeat.interval.ms", Type: clientTimeout, Default: "3s",
				Summary: "the period of a classic member's heartbeats"},
			Field{Name: "max-poll-interval", Alias: "max.poll.interval.ms", Type: clientTimeout,
				Default: "5m", Summary: "when a member that does not poll leaves its group"},
			Field{Name: "instance-id", Alias: "group.instance.id", Type: Identifier,
				Summary: "makes the member static, so that a restart needs no rebalance"}),
	}
}

func checkConsumer(s *Statement, scope *Scope) error {
	if !s.Has("group") && (s.Bool("auto-commit") || s.Has("auto-commit-interval")) {
		return errors.New("auto-commit needs group=NAME")
	}
	if s.Has("auto-commit-interval") && !s.Has("auto-commit") {
		return errors.New("auto-commit-interval has no effect without auto-commit=true")
	}
	if err := checkMembership(s, scope); err != nil {
		return err
	}
	return scope.AddClient(s.Get("name"), s)
}

func checkMembership(s *Statement, scope *Scope) error {
	isPartition := func(name string) bool { return scope.Topics[name] == 0 }
	classic := s.Get("protocol") == "classic"
	switch assignor := s.Get("assignor"); {
	case !s.Has("group") || slices.ContainsFunc(s.List("topics"), isPartition):
		return rejectOptions(s, "unless the consumer has a group and reads whole topics",
			"protocol", "assignor", "session-timeout", "heartbeat", "max-poll-interval", "instance-id")
	case classic && assignor == "uniform":
		return errors.New("assignor=uniform needs protocol=consumer")
	case !classic && (assignor == "roundrobin" || assignor == "cooperative-sticky"):
		return errors.New("the assignors of protocol=consumer are uniform and range")
	case !classic:
		return rejectOptions(s, "with protocol=consumer, which uses the broker settings "+
			"group.consumer.session.timeout.ms and group.consumer.heartbeat.interval.ms",
			"session-timeout", "heartbeat")
	case s.Duration("heartbeat") >= s.Duration("session-timeout"):
		return fmt.Errorf("session-timeout must exceed heartbeat, which is %v", s.Duration("heartbeat"))
	}
	return nil
}
