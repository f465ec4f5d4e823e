package measure

import (
	"cmp"
	"fmt"

	"odradek/jepsen/process"
)

// Usage is the resource usage of a process in one round.
type Usage struct {
	Seconds    float64 `json:"seconds"`
	CPUSeconds float64 `json:"cpu_seconds"`
	// JITSeconds is the part of CPUSeconds that the JVM's compiler threads used.
	JITSeconds float64 `json:"jit_seconds"`
	// PeakRSSBytes is the peak during the round.
	PeakRSSBytes int64 `json:"peak_rss_bytes"`
}

// String formats a round for a progress message.
func (u Usage) String() string {
	text := fmt.Sprintf("%.1f s, CPU %.2f s, %d MiB", u.Seconds, u.CPUSeconds, u.PeakRSSBytes>>20)
	if u.JITSeconds > 0 {
		text += fmt.Sprintf(", JIT %.2f s", u.JITSeconds)
	}
	return text
}

// readUsage returns a process's CPU times since it started, and its peak RSS.
func readUsage(pid int) (Usage, error) {
	total, totalErr := process.CPUTime(pid)
	jit, jitErr := process.ThreadCPUTime(pid, "CompilerThre")
	memory, memoryErr := process.ReadMemory(pid)
	return Usage{CPUSeconds: total.Seconds(), JITSeconds: jit.Seconds(), PeakRSSBytes: memory.Peak},
		cmp.Or(totalErr, jitErr, memoryErr)
}
