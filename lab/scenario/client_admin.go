package scenario

import (
	"errors"
	"fmt"
	"math"
)

var (
	topicArg      = Field{Name: "topic", Type: TopicName}
	mayFailOption = Field{Name: "may-fail", Type: Boolean, Default: "false",
		Summary: "continue if the request fails; the condition error admin has its error"}
)

func topicForm() *Form {
	return &Form{
		Name: "topic", Example: "topic payments partitions=3 min.insync.replicas=2",
		Summary: "Creates a topic. Partition 0 is led by broker-1, partition 1 by broker-2, and so on. " +
			"The followers are the next brokers.",
		Args: []Field{{Name: "name", Type: Identifier}},
		Options: []Field{
			{Name: "partitions", Type: Integer(1, PartitionsMax), Default: "1", Overridable: true,
				Summary: "the number of partitions"},
			{Name: "replicas", Alias: "replication.factor", Type: Integer(1, BrokersMax),
				Overridable: true, Summary: "by default 3, or as many as there are brokers, or as on lists"},
			{Name: "on", Type: BrokerName, Repeated: true, Summary: "use these brokers, in this order"},
			mayFailOption,
		},
		Settings: topicSetting,
		Check:    checkTopic,
	}
}

func checkTopic(s *Statement, scope *Scope) error {
	brokers := scope.Brokers()
	if s.Has("on") {
		brokers = s.List("on")
	}
	if s.Int("replicas") > len(brokers) {
		return fmt.Errorf("%d replicas need as many brokers, not %d", s.Int("replicas"), len(brokers))
	}
	if err := checkDistinctBrokers(s, scope); err != nil {
		return err
	}
	return scope.AddTopic(s.Get("name"), s.Int("partitions"))
}

func checkDistinctBrokers(s *Statement, _ *Scope) error {
	if brokers := s.List("on"); len(asSet(brokers)) < len(brokers) {
		return errors.New("on lists a broker twice")
	}
	return nil
}

func adminStatements() []*Form {
	forms := []*Form{
		{Name: "alter", Args: []Field{topicArg}, Settings: topicSetting, Check: checkAlter,
			Example: "alter orders min.insync.replicas=1", Summary: "Changes a topic's settings."},
		{Name: "elect", Example: "elect orders-0 unclean",
			Args: []Field{partitionArg, {Name: "kind", Type: OneOf("preferred", "unclean"),
				Optional: true, Default: "preferred", Summary: "preferred or unclean"}},
			Summary: "Elects a partition's first replica or, if unclean and there is no leader, any " +
				"replica that is up."},
		{Name: "reassign", Args: []Field{partitionArg}, Check: checkDistinctBrokers,
			Options: []Field{{Name: "on", Type: BrokerName, Repeated: true, Required: true,
				Summary: "the new replicas, starting with the preferred leader"}},
			Example: "reassign orders-0 on=2,3",
			Summary: "Starts to move a partition. It has finished once the conditions replicas and isr " +
				"both have exactly the new replicas."},
		{Name: "delete-records", Args: []Field{partitionArg},
			Options: []Field{{Name: "before", Type: Integer(0, math.MaxInt32), Required: true,
				Summary: "the new log start offset"}},
			Example: "delete-records orders-0 before=2", Summary: "Deletes the start of a log."},
		{Name: "compact", Args: []Field{topicArg}, Example: "compact orders",
			Summary: "Lowers max.compaction.lag.ms of a topic with cleanup.policy=compact until the " +
				"cleaner has passed over its new records, which takes up to 15s. To see a tombstone " +
				"expire, set a short delete.retention.ms, compact, produce a record and compact again."},
	}
	for _, form := range forms {
		form.Options = append(form.Options, mayFailOption)
	}
	return forms
}

func checkAlter(s *Statement, _ *Scope) error {
	if len(s.Settings) == 0 {
		return errors.New("expected a setting, such as min.insync.replicas=2")
	}
	return nil
}
