package window

// The grace may differ from one step to the next, because a task moves between deployments. So an
// operator stores what has closed. A store that release 0.3 wrote last lacks that, or has it from
// an earlier step. What that release has closed is inferred from its watermarks.

// beginAggregation starts a step, and sets a.open.
func (a *Aggregation) beginAggregation(time int64) error {
	if _, err := a.begin(a.spec.Kind, time); err != nil {
		return err
	}
	a.open = max(a.spec.openFrom(a.observed), a.stored[0])
	if a.stored[1] != a.previous.observed || a.trigger != a.due || a.expired[1] != a.expired[0] {
		a.open = max(a.open, a.inferOpen())
	}
	return nil
}

// keepClosed records a.open in progress. It adds copies of the watermarks, by which
// beginAggregation detects that release 0.3 wrote the store last.
func (a *Aggregation) keepClosed() {
	a.stored, a.trigger, a.expired[1] = [2]int64{a.open, a.observed}, a.due, a.expired[0]
}

// inferOpen returns an index time that follows every window that has had a final result or has been
// deleted, but no window that was still open.
func (a *Aggregation) inferOpen() int64 {
	open := a.expired[0]
	if cursor, _, found := a.store.Get(a.key.plain(spaceCursor, spaceByTime)); found {
		deleting, _ := parseByTime(cursor)
		open = max(open, deleting+1)
	}
	if a.spec.Kind == Sliding && open > 0 {
		open += a.spec.Size + 1 // see Spec.storedFrom
	}
	// Without EmitOnClose, due is the answer, unless it was written with EmitOnClose.
	if !a.spec.EmitOnClose && a.due <= a.spec.openFrom(a.previous.observed)+a.spec.Grace {
		return max(open, a.due)
	}
	from, to := a.key.plain(spaceByTime), a.bound.byTime(spaceByTime, a.due, nil)
	a.store.ReverseRange(from, to, func(indexKey, _ []byte, _ int64) bool {
		emitted, _ := parseByTime(indexKey)
		open = max(open, emitted+1)
		return false
	})
	return open
}

// joinLimits is the durable state of a join that progress has no room for. It rarely changes.
// Arrays are indexed by Side.
type joinLimits struct {
	grace     int64    // the grace of the latest step
	closed    [2]int64 // records before this time no longer match, whatever the grace is
	explained [2]int64 // the values of progress.expired that closed accounts for
	ahead     int64    // the highest time of a record that was too far ahead for progress.stored
}

func (l *joinLimits) fields() [6]*int64 {
	return [...]*int64{
		&l.grace, &l.closed[0], &l.closed[1], &l.explained[0], &l.explained[1], &l.ahead,
	}
}

// loadLimits sets j.limits at the start of a step. If the grace has been raised, it permanently
// closes what the previous grace had closed.
func (j *Join) loadLimits() {
	j.limits = joinLimits{grace: j.spec.Grace}
	data, _, found := j.store.Get(j.key.plain(spaceLimits))
	if found {
		for _, field := range j.limits.fields() {
			*field, data = cutTime(data)
		}
	}
	before := j.limits
	if grace, found := j.inferGrace(); found {
		// The grace is only an estimate, so spare the records that still wait for a partner.
		for side := range Left + 1 {
			j.closeBefore(side, j.expired[side]*j.segmentMillis, grace, j.due)
		}
	}
	if grace := j.limits.grace; grace < j.spec.Grace {
		for side := range Left + 1 {
			j.closeBefore(side, j.stored[side]-j.spec.retention(side)-grace, grace, never)
		}
	}
	if j.limits.grace = j.spec.Grace; !found || j.limits != before {
		j.saveLimits()
	}
}

// closeBefore closes a side's records before expired. On an outer side, it also closes those before
// spared that may have been emitted as unmatched under grace.
func (j *Join) closeBefore(side Side, expired, grace, spared int64) {
	closed := max(j.limits.closed[side], expired)
	if j.spec.Outer[side] {
		closed = max(closed, min(j.previous.observed-j.spec.Reach[side]-grace, spared))
	}
	j.limits.closed[side], j.limits.explained[side] = closed, j.expired[side]
}

// inferGrace reports whether the join has expired more than the recorded grace explains. If so, it
// returns the lowest grace that does.
func (j *Join) inferGrace() (grace int64, found bool) {
	for side := range Left + 1 {
		end, expired := j.stored[side]-j.spec.retention(side), j.expired[side]
		if expired > j.limits.explained[side] && end-j.limits.grace < expired*j.segmentMillis {
			grace, found = max(grace, end-(expired+1)*j.segmentMillis+1), true
		}
	}
	return grace, found
}

func (j *Join) saveLimits() {
	j.value = j.value[:0]
	for _, field := range j.limits.fields() {
		j.value = appendTime(j.value, *field)
	}
	j.store.Put(j.key.plain(spaceLimits), j.value, j.observed)
}
