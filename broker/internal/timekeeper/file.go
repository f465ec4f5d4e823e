package timekeeper

import (
	"encoding/json"
	"errors"
	"time"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/nodefile"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
)

const (
	fileName     = "odradek.clock"
	fileBytesMax = 16 << 10
	// saveInterval is the time between writes of the file.
	saveInterval = time.Minute
)

// record is the content of the file. An outdated record only lengthens the next gap.
type record struct {
	// Time is the baseline when the file was written.
	Time kafka.Timestamp `json:"time"`
	// Inferred is set until the node has trusted a time.
	Inferred bool          `json:"inferred,omitempty"`
	Gaps     walltime.Gaps `json:"gaps,omitempty"`
	Checksum string        `json:"checksum"`
}

type fileState struct {
	dueAt  kafka.Instant
	saving bool
}

// Restore reads the time that the previous process has recorded. Call it on shard 0, before the
// logs are recovered.
func (k *Keeper) Restore(t *task.Task) {
	stored, err := k.load(t)
	if errors.Is(err, env.ErrNotExist) {
		return
	}
	if err != nil {
		k.World.Trace.Event("recorded time ignored", "", 0, 0)
		k.World.Log.Warn("ignored the recorded time", "file", fileName, "error", err,
			"remedy", "check the disk; the node rewrites the file")
		return
	}
	source := walltime.Recorded
	if stored.Inferred {
		source = walltime.Inferred
	}
	k.arbiter = walltime.NewArbiter(walltime.OriginOf(stored.Time, t.Now()), source)
	k.Clock.Gaps = stored.Gaps
	k.publish()
}

func (k *Keeper) load(t *task.Task) (stored record, err error) {
	text, err := nodefile.Read(t, k.World.Disk, fileName, fileBytesMax)
	if err != nil {
		return stored, err
	}
	text, status := textsum.Verify(text)
	if status != textsum.Intact && status != textsum.Corrected {
		return stored, errors.New("the file does not match its checksum")
	}
	err = json.Unmarshal(text, &stored)
	return stored, err
}

func (k *Keeper) saveIfDue() {
	now := k.Clock.Now()
	if now < k.file.dueAt || k.file.saving || k.arbiter.Source() == walltime.NoSource {
		return
	}
	if k.Stopping || k.DiskError != nil || k.store.Metadata.State() != 0 {
		return
	}
	k.file.dueAt = now.Plus(saveInterval)
	k.file.saving = true
	k.World.Loop.Spawn("record the time", func(t *task.Task) {
		// Setup makes a shutdown wait for the write.
		err := k.store.Setup(func() error { return k.save(t) })
		if err != nil && !k.Stopping {
			k.World.Log.Warn("cannot record the time", "file", fileName, "error", err)
		}
		k.file.saving = false
	})
}

func (k *Keeper) save(t *task.Task) error {
	text, err := json.Marshal(record{Time: k.arbiter.Verdict().Baseline.At(t.Now()),
		Inferred: k.arbiter.Source() == walltime.Inferred, Gaps: k.Clock.Gaps,
		Checksum: textsum.Placeholder})
	if err != nil {
		return err
	}
	return env.ReplaceFile(t, k.World.Disk, fileName, fileName+".tmp", textsum.Seal(text))
}
