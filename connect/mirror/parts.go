package mirror

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/connect"
)

// transientGrace is how long a retriable error, such as a leader election, goes unreported.
const transientGrace = 10 * time.Second

func topicPart(topic string) string                 { return "topic " + topic }
func partitionPart(p connect.TopicPartition) string { return "partition " + p.String() }

// failedParts holds the time since which each part of a task has been failing.
type failedParts map[string]time.Time

// replace reports the parts that have errors as failed, and all others as recovered.
func (f failedParts) replace(task *connect.Task, causes map[string]error) {
	for part := range f {
		if causes[part] == nil {
			delete(f, part)
			task.RecoverPart(part)
		}
	}
	for part, cause := range causes {
		if cause == nil {
			continue
		}
		if f[part].IsZero() {
			f[part] = time.Now()
		}
		if !kerr.IsRetriable(cause) || time.Since(f[part]) > transientGrace {
			task.FailPart(part, cause)
		}
	}
}
