package observe

import (
	"fmt"

	"odradek/controller"
	"odradek/core/kafka"
)

// Diverged counts the records that followers in the ISR have below their high watermarks, but that
// their leader contradicts. It covers the partition with the given name or, for "", those of all
// topics but the internal ones. It fails if one has no leader.
func (o *Observer) Diverged(name string) (count int, err error) {
	for id, p := range partitionsOf(o.metadata) {
		topic := o.metadata.TopicByID(id.Topic).Name
		own := partitionName(topic, id.Partition)
		if (name != "" && name != own) || controller.IsInternal(topic) {
			continue
		}
		leader := o.leaderView(id)
		if leader == nil {
			return 0, fmt.Errorf("%s has no leader", own)
		}
		for _, member := range p.ISR {
			if follower := o.node(member).replicas[id]; follower != nil && follower != leader {
				count += follower.countDiverged(leader)
			}
		}
	}
	return count, nil
}

func (r *replicaView) countDiverged(leader *replicaView) (count int) {
	committed, _ := search(r.entries, kafka.Offset(r.state.HighWatermark))
	for _, e := range r.entries[:committed] {
		if leader.contradicts(e) {
			count++
		}
	}
	return count
}
