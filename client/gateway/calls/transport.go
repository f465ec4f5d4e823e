package calls

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Transport gives one goroutine or simulator task access to the brokers and the clock. Like a
// context, it can end, which interrupts Send and Sleep.
type Transport interface {
	// Send implements gateway.Send. If to is nil, it routes the request to a coordinator, to the
	// partitions' leaders or to any broker, as the request's type requires. It chooses the version.
	//
	// Send may repeat a request after a lost connection or a coordinator change, so a response does
	// not show what earlier attempts did. Error codes stay in the response. If a ListOffsets request
	// fails at one leader, the error is a PartitionError.
	Send(to *kmsg.MetadataResponseBroker, request kmsg.Request) (kmsg.Response, error)
	// Now returns a time for measuring durations.
	Now() time.Time
	// Sleep waits for d, and reports whether the transport is still active.
	Sleep(d time.Duration) bool
	// Ended reports whether the transport has ended.
	Ended() bool
	// WithTimeout returns a transport that also ends after d. Call release after its last use.
	WithTimeout(d time.Duration) (limited Transport, release func())
	// Go calls run in the background, with a transport that also ends at Task.Stop. Any task may call
	// it. The name appears in the simulator's traces.
	Go(name string, run func(Transport)) Task
}

// Task is a function that runs in the background. Only the gateway's owner may call the methods.
type Task interface {
	// Wait waits up to timeout, and reports whether the function has returned.
	Wait(timeout time.Duration) bool
	// Stop ends the function's transport, and waits until the function has returned.
	Stop()
}

// send routes a request whose response has the type R.
func send[R kmsg.Response](t Transport, request kmsg.Request) (R, error) {
	response, err := t.Send(nil, request)
	typed, _ := response.(R)
	return typed, err
}
