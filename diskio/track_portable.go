//go:build !linux || portable

package diskio

// The portable backend cannot inspect the page cache, so it tracks no file.

type (
	tracking struct{}
	tracker  struct{}
)

// Track implements env.File. It does nothing.
func (f *File) Track() {}

// Tracked implements env.File. It returns false.
func (f *File) Tracked() bool { return false }

func (tracking) checkRead(_, _ int64) (ended bool) { return false }

func (tracking) checkWrite(int64) {}

func (tracking) endTracking() {}

func (tracker) close() {}
