package schedule

// Kind is an event's type. It is included in the run's hash, and names the event when the trace
// prints it.
type Kind uint16

// The kinds of events.
const (
	Wake Kind = iota
	Mail
	Arrive
	Leave
	Window
	Dialled
	DialEnds
	DiskDone
	WriteBehind
	Fault
	FaultEnds
	Start
	Test
)

// String returns a readable name.
func (k Kind) String() string {
	names := [...]string{
		Wake: "wake", Mail: "mail", Arrive: "bytes arrive", Leave: "bytes leave",
		Window: "window opens", Dialled: "dial arrives", DialEnds: "dial completes",
		DiskDone: "disk operation done", WriteBehind: "write-behind", Fault: "fault",
		FaultEnds: "fault ends", Start: "node starts", Test: "test",
	}
	if int(k) >= len(names) {
		return "event"
	}
	return names[k]
}
