package envtest

import (
	"slices"
	"strings"

	"odradek/core/env"
)

// tree writes objects whose byte order differs from the order of a directory walk, because the
// slash sorts between "." and "0". Each object contains its key.
func (s *scene) tree() []string {
	keys := []string{"Z", "a-b", "a.b/c", "a/b-c", "a/b/c", "a/b/d/e", "a/b0", "a/c/d", "a0", "ab/c"}
	for _, key := range slices.Backward(keys) {
		s.write(key, key)
	}
	return keys
}

func list(s *scene) {
	keys := s.tree()
	s.lists(env.ListRequest{}, keys...)
	s.lists(env.ListRequest{Prefix: "a/"}, "a/b-c", "a/b/c", "a/b/d/e", "a/b0", "a/c/d")
	s.lists(env.ListRequest{Prefix: "a/b/d/"}, "a/b/d/e")
	s.lists(env.ListRequest{Prefix: "b/"})
}

func listShallow(s *scene) {
	s.tree()
	s.lists(env.ListRequest{Shallow: true}, "Z", "a-b", "a.b/", "a/", "a0", "ab/")
	s.lists(env.ListRequest{Prefix: "a/", Shallow: true}, "a/b-c", "a/b/", "a/b0", "a/c/")
}

func listDeleted(s *scene) {
	for _, key := range []string{"a/b/c/d", "a/b/e", "a/f/g"} {
		s.write(key, key)
	}
	s.delete("a/b/c/d")
	s.lists(env.ListRequest{}, "a/b/e", "a/f/g")
	if slices.Contains(s.quirks, KeepsDirectories) {
		return
	}
	s.lists(env.ListRequest{Prefix: "a/b/", Shallow: true}, "a/b/e")
	s.delete("a/b/e")
	s.lists(env.ListRequest{Prefix: "a/", Shallow: true}, "a/f/")
	s.delete("a/f/g")
	s.lists(env.ListRequest{Shallow: true})
}

// listWhileDeleting checks that a token stays valid after the keys before it are deleted.
func listWhileDeleting(s *scene) {
	want := s.tree()
	var got []string
	s.pages(env.ListRequest{Limit: 2}, func(entry env.ObjectEntry) {
		got = append(got, entry.Key)
		s.delete(entry.Key)
	})
	if !s.matches(got, want) {
		s.test.Errorf("got %q, want %q", got, want)
	}
	s.lists(env.ListRequest{})
}

// lists checks the result of q with several page sizes. Each object must contain its key.
func (s *scene) lists(q env.ListRequest, want ...string) {
	s.test.Helper()
	for _, q.Limit = range []int{1, 2, 3, 1000} {
		var got []string
		s.pages(q, func(entry env.ObjectEntry) {
			got = append(got, entry.Key)
			if !strings.HasSuffix(entry.Key, "/") && entry.Size != int64(len(entry.Key)) {
				s.test.Errorf("list: %s has size %d, want %d", entry.Key, entry.Size, len(entry.Key))
			}
		})
		if !s.matches(got, want) {
			s.test.Errorf("list %+v: got %q, want %q", q, got, want)
		}
	}
}

func (s *scene) matches(got, want []string) bool {
	if slices.Contains(s.quirks, Unordered) {
		slices.Sort(got)
	}
	if slices.Contains(s.quirks, RepeatsDirectories) {
		got = slices.CompactFunc(slices.Clone(got),
			func(a, b string) bool { return a == b && strings.HasSuffix(a, "/") })
	}
	return slices.Equal(got, want)
}

// pages calls visit for the entries of all pages.
func (s *scene) pages(q env.ListRequest, visit func(env.ObjectEntry)) {
	s.test.Helper()
	const pagesMax = 100
	for range pagesMax {
		q.Deadline = s.deadline()
		page, err := s.objects.List(s.task, q)
		s.expect("list "+q.Prefix, err, nil)
		if len(page.Entries) > q.Limit {
			s.test.Errorf("list %+v: got %d entries", q, len(page.Entries))
		}
		for _, entry := range page.Entries {
			visit(entry)
		}
		if q.Token = page.Next; q.Token == "" {
			return
		}
	}
	s.test.Errorf("list %+v: no last page", q)
}
