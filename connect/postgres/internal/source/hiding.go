package source

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/netio/wait"
)

const (
	clearKeysSetting = "hiding.clear.keys.list"
	// visibilityTimeout bounds the wait for a streamed transaction to become visible. Its commit may
	// be waiting for this connector, as a synchronous standby.
	visibilityTimeout  = time.Second
	visibilityInterval = 5 * time.Millisecond
)

var hidingSettings = []connect.Setting{
	{Name: hidingOptionalSetting,
		Doc: "The entries of masks and exclude lists that may match nothing, as written there. Any " +
			"other entry that has never matched halts the task, and so does such an alternative " +
			"in (a|b). Keep the entry of a dropped column or table until the connector has caught " +
			"up."},
	{Name: hidingByNameSetting,
		Doc: "Regular expressions for the tables and columns that only their current name can " +
			"hide, such as a staging table that replaces a captured one. Others stay hidden after " +
			"a rename, and partitions and child tables inherit hidden columns."},
	{Name: clearKeysSetting,
		Doc: "Regular expressions for the masked or excluded columns that record keys may have in " +
			"clear. Any other hidden column in a key stops its table."},
}

// hidingRules collects the entries of the settings that hide data. Those of
// message.prefix.exclude.list cannot be checked, because prefixes are in no catalog.
func (c *config) hidingRules() hidingRules {
	optional := map[string]bool{}
	for _, pattern := range c.optionalEntries {
		optional[pattern.String()] = true
	}
	rules := hidingRules{ByName: c.byName.match}
	add := func(setting string, level hidingLevel, list patterns) {
		for _, pattern := range list {
			rules.Entries = append(rules.Entries, hidingEntry{
				Setting: setting, Level: level, Pattern: pattern, Optional: optional[pattern.String()]})
		}
	}
	add("schema.exclude.list", levelSchemas, c.schemas.exclude)
	add("table.exclude.list", levelTables, c.tables.exclude)
	add("column.exclude.list", levelColumns, c.columns.exclude)
	for _, rule := range c.masks {
		add(rule.setting, levelColumns, rule.columns)
	}
	return rules
}

func (c *config) hidesColumns() bool { return c.columns.exclude != nil || c.masks != nil }

func (c *config) excludesTables() bool {
	return c.schemas.exclude != nil || c.tables.exclude != nil
}

// readSurvey reads the catalog into s.latest, and follows what is hidden in it.
func (s *source) readSurvey(ctx context.Context) (err error) {
	s.latest, err = catalog.ReadSurvey(ctx, s.conn, s.publication)
	if err != nil || !s.hidden.Outdated(s.latest) {
		return err
	}
	unmatched := s.hidden.Update(s.latest, uint64(s.earliest(true)))
	s.reportRenamedExclusions()
	return s.rejectUnmatched(ctx, unmatched)
}

// rejectUnmatched halts the task for entries that have never matched. Any part of such an entry can
// be wrong, so any table can have the data that it was meant to hide.
func (s *source) rejectUnmatched(ctx context.Context, entries []hidingEntry) error {
	if len(entries) == 0 {
		return nil
	}
	others, err := catalog.ReadUncapturable(ctx, s.conn)
	if err != nil {
		return err
	}
	var problems []string
	for _, e := range entries {
		exists := slices.ContainsFunc(others, func(name catalog.Name) bool {
			if e.Level == levelSchemas {
				return e.Pattern.MatchString(name.Schema)
			}
			return e.Level == levelTables && e.Pattern.MatchString(name.String())
		})
		if !exists {
			problems = append(problems,
				fmt.Sprintf("%s: %s matches no %s", e.Setting, entryOf(e.Pattern), e.Level))
		}
	}
	if problems == nil {
		return nil
	}
	return connect.Halt(fmt.Errorf("%s; nothing is sent, because data that should be hidden could be "+
		"published; correct the entry or, if what it names is absent on purpose, also list it in %s",
		strings.Join(problems, "; "), hidingOptionalSetting))
}

// excludedAs returns the name by which a table is or was excluded, or an empty string.
func (s *source) excludedAs(t *catalog.Table) string {
	return s.hidden.ExcludedAs(namedTable{OID: t.OID, Name: t.Name, Root: t.Root}, s.latest.LSN)
}

// reportRenamedExclusions fails a part while only a former name excludes a table. It may be a
// confidential table, or a staging table that should now be captured.
func (s *source) reportRenamedExclusions() {
	var renamed []*catalog.Table
	for _, t := range s.latest.Tables {
		doubtful := s.excludedAs(t) != "" && s.captures(t.Name, t.Root)
		for parent := t.Parent; doubtful && parent != nil; parent = parent.Parent {
			doubtful = s.excludedAs(parent) == ""
		}
		if doubtful {
			renamed = append(renamed, t)
		}
	}
	var cause error
	if renamed != nil {
		cause = fmt.Errorf("only a former name, such as %s, excludes %s; exclude each table by its new "+
			"name, or add it to %s to capture it",
			s.excludedAs(renamed[0]), catalog.Names(renamed), hidingByNameSetting)
	}
	s.report("capture of renamed tables", cause)
}

// awaitVisible reports whether the catalog shows the current transaction. A commit can reach the
// stream first.
func (s *source) awaitVisible(ctx context.Context) (visible bool, err error) {
	deadline := time.Now().Add(visibilityTimeout)
	wait.Until(ctx, visibilityInterval, func() bool {
		visible, err = isVisible(ctx, s.conn, s.transaction.xid)
		return visible || err != nil || time.Now().After(deadline)
	})
	return visible, err
}

// hidingNeedsSurvey reports whether the last survey is too old to tell what a change must hide.
func (s *source) hidingNeedsSurvey(oid uint32, now catalog.Outline) bool {
	if !s.hidesColumns() && !s.excludesTables() {
		return false
	}
	i := slices.IndexFunc(s.latest.Tables, func(t *catalog.Table) bool { return t.OID == oid })
	if i < 0 {
		return now.Exists
	}
	t := s.latest.Tables[i]
	mayHaveNewPartition := t.Partitioned && uint64(s.transaction.commit) >= s.latest.LSN
	return mayHaveNewPartition || t.Definition != now.Definition
}

// hidesAny reports whether one of a table's columns with the given indexes must stay out of the
// offsets, where an incremental snapshot stores its progress.
func (s *source) hidesAny(events *event.Table, indexes []int) bool {
	return slices.ContainsFunc(indexes, func(i int) bool {
		c := &events.Columns[i]
		field := s.events.Naming.Fields.Field(c.Name)
		return c.Confidential || (s.task.HidesKeyField != nil && s.task.HidesKeyField(field))
	})
}

// NeverHad implements pipeline.Catalog.
func (s *source) NeverHad(topic, field string) bool {
	if s.absences == nil {
		s.absences = map[[2]string]bool{}
	}
	key := [2]string{topic, field}
	if _, known := s.absences[key]; !known {
		s.findAbsences(field)
	}
	return s.absences[key]
}

// findAbsences decides NeverHad for every table. Renamed tables and partitions share their columns.
func (s *source) findAbsences(field string) {
	oids := map[uint32]bool{}
	roots := map[catalog.Name]bool{}
	for _, t := range s.tracked {
		if t.HadColumn(field) {
			oids[t.OID] = true
			roots[t.Root] = true
		}
	}
	for _, t := range s.tracked {
		key := [2]string{s.events.Topic(t.Name), field}
		if absent, shared := s.absences[key]; absent || !shared {
			s.absences[key] = len(oids) > 0 && t.OID != 0 && !oids[t.OID] && !roots[t.Root]
		}
	}
}
