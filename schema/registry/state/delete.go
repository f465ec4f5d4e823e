package state

import (
	"slices"

	"odradek/schema"
)

// DeleteVersion returns the number of a version and the records that delete it. A permanent
// deletion requires an earlier soft deletion.
func (s *State) DeleteVersion(subject string, version int, permanent bool) (int, []Record, error) {
	e, err := s.find(subject, version, permanent || version != schema.Latest)
	switch {
	case err != nil:
		return 0, nil, err
	case e.deleted && !permanent:
		return 0, nil, Errorf(CodeVersionSoftDeleted, "Subject '%s' Version %d was soft deleted. Set "+
			"permanent=true to delete permanently", e.subject, e.version)
	case !e.deleted && permanent:
		return 0, nil, Errorf(CodeVersionNotSoftDeleted, "Subject '%s' Version %d was not deleted "+
			"first before being permanently deleted", e.subject, e.version)
	}
	if err := s.checkDeletable([]*entry{e}, permanent); err != nil {
		return 0, nil, err
	} else if permanent {
		return e.version, s.erase([]*entry{e}), nil
	}
	return e.version, s.put(e.key(), e.withDeleted().value()), nil
}

// DeleteSubject returns the numbers of a subject's versions, and the records that delete them with
// the subject's config and mode. A permanent deletion requires an earlier soft deletion.
func (s *State) DeleteSubject(subject string, permanent bool) ([]int, []Record, error) {
	subject = canonical(subject)
	last, live := first(s.newestFirst(subject, true)), first(s.newestFirst(subject, false)) != nil
	switch {
	case last == nil:
		return nil, nil, subjectNotFound(subject)
	case !live && !permanent:
		return nil, nil, Errorf(CodeSubjectSoftDeleted,
			"Subject '%s' was soft deleted. Set permanent=true to delete permanently", subject)
	case live && permanent:
		return nil, nil, Errorf(CodeSubjectNotSoftDeleted,
			"Subject '%s' was not deleted first before being permanently deleted", subject)
	}
	entries := slices.Collect(s.newestFirst(subject, permanent))
	if err := s.checkDeletable(entries, permanent); err != nil {
		return nil, nil, err
	}
	// This record replaces the previous one in compaction, so it covers the deleted versions too.
	records := []Record{
		key{Type: keyDeleteSubject, Subject: subject}.record(deleteSubjectValue{subject, last.version})}
	if permanent {
		records = s.erase(entries)
	}
	if _, ok := s.configs.get(subject); ok {
		records = append(records, s.put(key{Type: keyConfig, Subject: subject}, nil)...)
	}
	if _, ok := s.modes.get(subject); ok {
		records = append(records, s.put(key{Type: keyMode, Subject: subject}, nil)...)
	}
	var numbers []int
	for _, e := range slices.Backward(entries) {
		numbers = append(numbers, e.version)
	}
	return numbers, records, nil
}

// checkDeletable takes versions of one subject, newest first. A soft-deleted version is still read
// by ID, so it blocks the permanent deletion of its references.
func (s *State) checkDeletable(entries []*entry, permanent bool) error {
	if err := s.checkWritable(entries[0].subject); err != nil {
		return err
	}
	if !permanent && s.effectiveMode(entries[0].subject) == Import {
		return nil // the source has allowed it, and references to the versions still resolve
	}
	for _, e := range entries {
		for from := range s.referringTo(e) {
			if from.deleted && !permanent || from.subject == e.subject && slices.Contains(entries, from) {
				continue
			}
			remedy := "delete that version first"
			if permanent {
				remedy = "delete that version permanently first"
			}
			return Errorf(CodeReferenced, "One or more references exist to version %d of subject %q, "+
				"such as from version %d of subject %q; %s",
				e.version, e.subject, from.version, from.subject, remedy)
		}
	}
	return nil
}

// erase returns the tombstones of versions. Unlike in Karapace, an ID that no other version has is
// then no longer served.
func (s *State) erase(entries []*entry) (records []Record) {
	for _, e := range entries {
		records = append(records, s.dropConflicts(e)...)
	}
	for _, e := range entries {
		records = append(records, s.put(e.key(), nil)...)
	}
	return records
}
