package connectapi

import "time"

// RunReportInterval is how often a foreground run repeats the status of its first task. It joins no
// group and has no API, so nothing else shows that its process is alive.
const RunReportInterval = 3 * time.Second

// RunAdvice explains why a foreground run cannot be changed like the connector of a worker.
const RunAdvice = "a connector of `connect run` has no API: interrupt its process to stop it, " +
	"and run its file again to restart or change it"
