package task

import (
	"fmt"

	"odradek/internal/gateway"
)

// ensureTopic creates a topic if necessary, and returns its partition count once that reaches
// atLeast. It retries by itself, because failing the session and starting a new one can be
// expensive.
func (r *runner) ensureTopic(spec gateway.TopicSpec, atLeast int32) (int32, error) {
	var attempts failures
	for {
		topics, err := r.gateway.DescribeTopics([]string{spec.Name})
		if err == nil && topics[0].Partitions == 0 {
			if err = r.gateway.CreateTopics([]gateway.TopicSpec{spec}); err == nil {
				topics, err = r.gateway.DescribeTopics([]string{spec.Name})
			}
		}
		if err == nil && topics[0].Partitions >= atLeast {
			return topics[0].Partitions, nil
		} else if err == nil {
			err = fmt.Errorf("topic %s has no partition %d; add partitions", spec.Name, atLeast-1)
		}
		delay, retry := attempts.next(
			r.gateway.Now(), r.SessionTimeout, clusterBackoffMin, clusterBackoffMax)
		if !retry || !gateway.Retriable(err) {
			return 0, err
		}
		if err := r.gateway.Sleep(delay); err != nil {
			return 0, err
		}
	}
}
