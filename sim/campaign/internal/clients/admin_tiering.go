package clients

import (
	"strconv"

	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// switchTiering enables or disables tiering for the topic whose history allows that.
//
// Limit of OL-Converges: The admin enables tiering again only after each partition's leader
// has dropped its remote records. If all replicas missed both changes and the purge between them,
// which takes a day by default, uploads fail until an operator runs `odradek remote repair`.
func (a *admin) switchTiering(t *task.Task, op *chance.Stream) {
	target := a.Run.Ledger.Named(shape.SwitchedTopic)
	if target == nil {
		return
	}
	enable := !op.OneIn(4)
	if enable && a.isDisablingTiering() {
		return
	}
	a.changeSetting(t, op, target.Setting(config.RemoteStorageEnable), strconv.FormatBool(enable),
		target)
}

// isDisablingTiering reports whether the switched topic is not tiered, but may still have a
// partition with remote records.
func (a *admin) isDisablingTiering() bool {
	img := a.Run.NewestImage()
	if config.IsTiered(img.Config(image.TopicResource(shape.SwitchedTopic))) {
		return false
	}
	topic := img.Topic(shape.SwitchedTopic)
	dropped := 0
	for _, leader := range a.Run.Replicas(true) {
		if leader.Topic == shape.SwitchedTopic && !leader.Log.HasOffloaded() {
			dropped++
		}
	}
	return topic != nil && dropped < topic.PartitionCount()
}
