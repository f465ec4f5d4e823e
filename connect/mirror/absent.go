package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

const missingReason = "it does not exist in the source cluster"

// reportAbsent logs, once per reason, the topics that are not copied although the config selects
// them or they have offsets. It adds those that are not authorized to problems.
func (s *source) reportAbsent(ctx context.Context, problems map[string]error) error {
	reasons := map[string]string{}
	for _, topic := range s.names.literals {
		if owns(s.task, topic, 0) {
			if reasons[topic] = s.names.rejects(topic); reasons[topic] == "" && !s.source.Topics.Has(topic) {
				reasons[topic] = missingReason
			}
		}
	}
	for topic := range s.source.Topics {
		holdsState := s.names.otherWorkers[topic] || s.names.targetState[topic] != ""
		if holdsState && s.names.include.match(topic) && !s.names.exclude.match(topic) &&
			owns(s.task, topic, 0) {
			reasons[topic] = s.names.rejects(topic)
		}
	}
	for _, p := range s.partitions {
		if !s.source.Topics.Has(p.Topic) && s.names.selects(p.Topic) {
			reasons[p.Topic] = missingReason + " any more; its mirror is kept, and may lack the last records"
			if s.stopConsuming(p); !s.discovery.schedule.enabled {
				s.discovery.retry()
			}
		}
	}
	var missing []string
	for topic, reason := range reasons {
		if strings.HasPrefix(reason, missingReason) {
			missing = append(missing, topic)
		}
	}
	denied, err := s.source.Unauthorized(ctx, missing)
	if err != nil {
		return fmt.Errorf("describe the source cluster's topics: %w", err)
	}
	for topic, reason := range reasons {
		if slices.Contains(denied, topic) {
			problems[topicPart(topic)] = errors.New("the source topic is not authorized; grant Read and " +
				"DescribeConfigs on it, or add it to topics.exclude")
		} else if reason != "" && reason != s.discovery.absent[topic] {
			s.consumer.Client.PurgeTopicsFromConsuming(topic)
			s.task.Logger.Warn("a topic is not copied", "topic", topic, "reason", reason)
		}
	}
	s.discovery.absent = reasons
	return nil
}
