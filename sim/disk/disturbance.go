package disk

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// disturb records a disturbance of the disk's node that begins now.
func (d *Disk) disturb(k disturbance.Kind, lasts time.Duration) {
	d.scheduler.Trace.Disturbances.Add(disturbance.Node(d.node), k, lasts)
}

// disturbWhile begins or ends a disturbance. source is the field that holds the fault's state.
func (d *Disk) disturbWhile(k disturbance.Kind, source any, on bool) {
	d.scheduler.Trace.Disturbances.Set(disturbance.Node(d.node), k, source, on)
}

func (d *Disk) setStall(until kafka.Instant) {
	d.stallUntil = until
	d.scheduler.Trace.Disturbances.Until(disturbance.Node(d.node), disturbance.DiskSlow, d, until)
}

func (d *Disk) setSqueezed(bytes int64) {
	d.squeezed = bytes
	d.disturbWhile(disturbance.DiskFull, &d.squeezed, bytes > 0)
}
