package envtest

import (
	"slices"

	"odradek/core/env"
)

// watchCase tests Disk.CheckFiles. The shard's own calls stand in for those of another program.
func watchCase() Case {
	return one("check files", func(s *Scene) {
		intact, removed, replaced := s.file("a", "abc"), s.file("b", "abc"), s.file("c", "abc")
		s.close(s.file("d", "abc"))
		s.Must(s.World.Disk.Remove("b"))
		s.Must(s.World.Disk.Rename("d", "c"))
		var found []error
		s.World.Disk.CheckFiles([]env.WatchedFile{
			{Name: "a", File: intact, Size: 3, Header: 3},
			{Name: "b", File: removed},
			{Name: "c", File: replaced},
			{Name: "a", File: intact, Size: 4},
			{Name: "c", Size: 3},
			{Name: "c", Size: 4},
		}, func(result []error) { found = result })
		s.until("the check", func() bool { return found != nil })
		want := []error{nil, env.ErrRemoved, env.ErrReplaced, env.ErrTruncated, nil, env.ErrTruncated}
		s.That(slices.Equal(found, want), "wrong results")
		s.close(intact)
		s.close(removed)
		s.close(replaced)
	})
}
