package state

import "strings"

// Mode determines which changes a subject, a context or the registry accepts.
type Mode string

// The modes. The nearest scope with a mode decides, unless an outer one has ReadOnlyOverride.
const (
	ReadWrite        Mode = "READWRITE"
	ReadOnly         Mode = "READONLY"
	ReadOnlyOverride Mode = "READONLY_OVERRIDE"
	Import           Mode = "IMPORT"
)

// Mode returns the mode of a subject, a context or the registry. With inherit it is the effective
// mode, and otherwise a subject or context must have its own.
func (s *State) Mode(scope string, inherit bool) (Mode, error) {
	if scope = canonical(scope); inherit || scope == "" {
		return s.effectiveMode(scope), nil
	} else if mode, ok := s.modes.get(scope); ok {
		return mode, nil
	}
	return "", Errorf(CodeNoMode, "Subject '%s' does not have subject-level mode configured", scope)
}

func (s *State) effectiveMode(scope string) Mode {
	effective, found := ReadWrite, false
	for _, outer := range scopes(scope) {
		if mode, ok := s.modes.get(outer); ok && (!found || mode == ReadOnlyOverride) {
			effective, found = mode, true
		}
	}
	return effective
}

// checkWritable also rejects a mode that only the previous registry knew.
func (s *State) checkWritable(scope string) error {
	mode := s.effectiveMode(scope)
	if mode == ReadWrite || mode == Import {
		return nil
	}
	name := "Subject " + scope
	if scope == "" {
		name = "The registry"
	}
	return Errorf(CodeNotPermitted, "%s is in read-only mode (%s); set the mode to READWRITE",
		name, mode)
}

// SetMode returns the records that set a mode. Import requires force if the scope has live
// versions.
func (s *State) SetMode(scope string, mode Mode, force bool) ([]Record, error) {
	scope, mode = canonical(scope), Mode(strings.ToUpper(string(mode)))
	if err := checkScope(scope); err != nil {
		return nil, err
	}
	switch mode {
	case ReadWrite, ReadOnly, ReadOnlyOverride, Import:
	default:
		return nil, Errorf(CodeInvalidMode,
			"invalid mode %.40q; use READWRITE, READONLY, READONLY_OVERRIDE or IMPORT", mode)
	}
	if old, _ := s.modes.get(scope); old == mode {
		return nil, nil
	}
	if mode == Import && !force && s.effectiveMode(scope) != Import {
		for _, e := range s.scan(Filter{Prefix: anyContext, LatestOnly: true}) {
			if covers(scope, e) {
				return nil, Errorf(CodeNotPermitted, "Cannot import since found existing subjects, such "+
					"as %q; delete them, or use force", e.subject)
			}
		}
	}
	return s.put(key{Type: keyMode, Subject: scope}, modeValue{scope, mode}), nil
}

// DeleteMode returns a mode and the records that delete it.
func (s *State) DeleteMode(scope string) (Mode, []Record, error) {
	scope = canonical(scope)
	old, err := s.Mode(scope, false)
	if err != nil {
		return "", nil, subjectNotFound(scope)
	}
	return old, s.put(key{Type: keyMode, Subject: scope}, nil), nil
}
