package admin

import (
	"strconv"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// switchTiering enables or disables tiering for the topic whose history allows that.
func (a *admin) switchTiering(t *task.Task, op *chance.Stream) {
	if target := a.Run.Ledger.Named(shape.SwitchedTopic); target != nil {
		enable := strconv.FormatBool(!op.OneIn(4))
		a.changeSetting(t, op, target.Setting(config.RemoteStorageEnable), enable, target)
	}
}
