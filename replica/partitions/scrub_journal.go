package partitions

import (
	"errors"

	"odradek/core/journal"
	"odradek/core/task"
)

// scrubJournals verifies the shard's journal in each log directory. Shard 0 also verifies the
// journal base file.
func (s *Scrubber) scrubJournals(t *task.Task) {
	for _, d := range s.store.All {
		j := d.Journal
		if j == nil || j.Failed() != nil || !s.Enabled() {
			continue
		}
		var corrupt []string
		var err error
		if s.Index() == 0 {
			var read int64
			var name string
			if read, name, err = j.ScrubBase(t); name != "" {
				s.journalFiles++
				s.World.Log.Warn("rebuilt a corrupt file", "file", d.PathOf(name))
			}
			s.bytes += read
		}
		if errors.Is(err, journal.ErrCorrupt) {
			s.journalFiles++
			s.World.Log.Error("the journal cannot be replayed after a crash", "directory", d.Path,
				"error", err, "remedy", "restart the node with a clean shutdown, which needs no journal")
			err = nil
		}
		if err == nil {
			corrupt, err = j.Scrub(t, func(bytes int64) bool {
				s.pace(t, t.Now(), bytes)
				return s.Enabled()
			})
		}
		for _, name := range corrupt {
			s.journalFiles++
			s.World.Log.Warn("found a corrupt journal file; checkpointing the logs that need it",
				"file", d.PathOf(name))
		}
		if err != nil && s.Enabled() {
			s.World.Log.Warn("cannot verify the journal", "directory", d.Path, "error", err)
		}
	}
}
