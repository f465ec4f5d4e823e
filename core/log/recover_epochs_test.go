package log_test

import (
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// With background flushing, a DeleteRecords can become durable before the leader epochs of the
// deleted records do. Recovery must not then report an older epoch as the log's last one: replicas
// would truncate committed records.
func TestRecoveryAfterDeletionHasNoOutdatedEpoch(t *testing.T) {
	config := tiny()
	config.FlushPolicy = log.Background
	for _, roll := range []bool{false, true} {
		disk := disktest.New()
		var crashes []*disktest.Disk
		withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
			mustAppend(t, l, records(1, 20, 1), 1)
			if err := l.Checkpoint(tt); err != nil {
				t.Fatal(err)
			}
			mustAppend(t, l, records(1, 20, 1), 3)
			if roll {
				if err := l.Roll(); err != nil {
					t.Fatal(err)
				}
			}
			if err := l.DeleteRecordsAndWait(tt, 2); err != nil {
				t.Fatal(err)
			}
			crashes = append(crashes, disk.Kill(), disk.PowerLoss(func(int) int { return 0 }))
		})
		for i, crashed := range crashes {
			withLog(t, crashed, config, func(_ *task.Task, _ *node, l *log.Log) {
				powerLoss, got := i == 1, l.LastLeaderEpoch()
				if got != 3 && (!powerLoss || got != kafka.NoLeaderEpoch) {
					t.Errorf("roll %t, power loss %t: last epoch is %d", roll, powerLoss, got)
				}
			})
		}
	}
}
