package disk

// Step is a moment of a mutating operation, as passed to Disk.OnStep.
//
// An operation that waits for the device has three steps: Before when it has just been submitted,
// Amid at its last instant in flight, and After. The others have only After.
type Step struct {
	Place
	Moment Moment
	// Name is the path of the file or directory. It is empty for the log directory itself.
	Name string
}

// step calls Disk.OnStep, unless the process has crashed. place is nil for a read.
func (m *Mount) step(place *Reached, moment Moment, name string) {
	if m.disk.OnStep != nil && place != nil && !m.lane.Gone() {
		m.disk.OnStep(Step{Place: place.Place, Moment: moment, Name: name})
	}
}
