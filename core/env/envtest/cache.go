package envtest

import (
	"odradek/core/env"
	"odradek/core/kafka"
)

// cachedBytes is the size of the files of cacheCases. It ends within a page.
const cachedBytes = 64*env.BlockSize + 100

// cacheCases test tracking and eviction. Both may have no effect, so the cases check only
// that a file is not tracked when it must not be.
func cacheCases() []Case {
	with := func(name string, body func(s *Scene, f env.File)) Case {
		return one(name, func(s *Scene) {
			file := s.file("a", pattern(5, cachedBytes))
			s.Must(file.Sync(s.T))
			body(s, file)
			s.close(file)
		})
	}
	return []Case{
		with("a file is not tracked before Track", func(s *Scene, f env.File) {
			s.That(!f.Tracked(), "the file is tracked")
		}),
		with("opening a file ends its tracking", func(s *Scene, f env.File) {
			f.Track()
			s.close(s.open("a"))
			s.That(!f.Tracked(), "the file is still tracked")
		}),
		with("a file with another handle is not tracked", func(s *Scene, f env.File) {
			other := s.open("a")
			f.Track()
			s.close(other)
			s.That(!f.Tracked(), "the file is tracked")
		}),
		with("a read from the device ends tracking", func(s *Scene, f env.File) {
			f.Track()
			f.Evict(0, cachedBytes)
			cold := !f.Resident(0, cachedBytes)
			s.holds(f, pattern(5, cachedBytes))
			s.That(!cold || !f.Tracked(), "the file is still tracked")
		}),
		with("eviction keeps unsynced writes", func(s *Scene, f env.File) {
			want := pattern(6, cachedBytes)
			s.write(f, want, 0)
			for _, r := range [][2]int64{{1, 2}, {100, 3 * env.BlockSize}, {0, 2 * cachedBytes}, {0, 0}} {
				f.Evict(kafka.Position(r[0]), r[1])
				s.holds(f, want)
			}
		}),
	}
}
