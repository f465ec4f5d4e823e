package healing

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/protocol/healing/healingconfig"
)

// The documented defaults, in percent.
const (
	highPercent   = 85
	lowPercent    = 75
	failedPercent = 34
)

// partition is a partition in one metadata image.
type partition struct {
	*image.Partition
	id    kafka.TopicPartition
	topic string
}

func partitions(img *image.Image) iter.Seq[partition] {
	return func(yield func(partition) bool) {
		for topic := range img.Topics() {
			for i, p := range topic.Partitions() {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
				if !yield(partition{p, id, topic.Name}) {
					return
				}
			}
		}
	}
}

// String describes the partition for a failure report.
func (p partition) String() string {
	text := fmt.Sprintf("%s (replicas %v, ISR %v", p.name(), p.Replicas, p.ISR)
	if p.isReassigning() {
		text += fmt.Sprintf(", adding %v, removing %v", p.AddingReplicas, p.RemovingReplicas)
	}
	return text + ")"
}

func (p partition) name() string { return fmt.Sprintf("%s-%d", p.topic, p.id.Partition) }

func (p partition) isReassigning() bool { return len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 }

// origin returns the replicas before the reassignment in flight, and goal those after it.
func (p partition) origin() []kafka.BrokerID {
	return order.Without(p.Replicas, p.AddingReplicas...)
}

func (p partition) goal() []kafka.BrokerID {
	return order.Without(p.Replicas, p.RemovingReplicas...)
}

// unavailable returns the replicas on inactive brokers and in offline directories.
func (p partition) unavailable(img *image.Image) []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id kafka.BrokerID) bool {
		return isActive(img, id) && img.Broker(id).HasOnlineDir(p.Directory(id))
	})
}

func sameSet(a, b []kafka.BrokerID) bool {
	return len(a) == len(b) && len(order.Without(a, b...)) == 0
}

func isActive(img *image.Image, id kafka.BrokerID) bool {
	return img.Broker(id) != nil && img.Broker(id).Active()
}

func runningMoves(img *image.Image) []ledger.Move {
	return slices.DeleteFunc(ledger.Moves(img), func(m ledger.Move) bool { return !m.IsRunning(img) })
}

func runningMove(img *image.Image, id kafka.TopicPartition) (ledger.Move, bool) {
	m, ok := ledger.MoveOf(img, id)
	return m, ok && m.IsRunning(img)
}

func clusterSetting(img *image.Image, name string) string {
	value, _ := img.Config(image.ClusterResource()).Get(name)
	return value
}

// excludes reports whether an item of a list setting matches a topic name or broker ID.
func excludes(img *image.Image, list string, subject any) bool {
	return slices.ContainsFunc(strings.Split(clusterSetting(img, list), ","), func(item string) bool {
		matches, _ := path.Match(item, fmt.Sprint(subject)) // the operator's patterns are valid
		return matches
	})
}

// mayReceive reports whether a broker is active, not excluded, and has an uncordoned directory.
func mayReceive(img *image.Image, id kafka.BrokerID) bool {
	if !isActive(img, id) || excludes(img, healingconfig.ExcludedBrokers, id) {
		return false
	}
	b := img.Broker(id)
	for _, dir := range b.LogDirs {
		if !slices.Contains(b.CordonedLogDirs, dir) {
			return true
		}
	}
	return len(b.LogDirs) == 0
}

// isMassFailure applies the manual's definition. A broker that is down and has no replicas does not
// count at all.
func isMassFailure(img *image.Image) bool {
	up, down := 0, 0
	for b := range img.Brokers() {
		if b.Active() {
			up++
		} else if img.ReplicaCount(b.ID) > 0 {
			down++
		}
	}
	isLifted := clusterSetting(img, healingconfig.FailedMax) == "100"
	return !isLifted && down >= 2 && 100*down > failedPercent*(up+down)
}
