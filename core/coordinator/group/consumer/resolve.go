package consumer

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/pattern"
)

const (
	// resolveIntervalMin is the minimum time between two resolutions, each of which matches the
	// group's regular expressions against all topic names. Source: Kafka,
	// REGEX_BATCH_REFRESH_MIN_INTERVAL_MS.
	resolveIntervalMin = 10 * time.Second
	// workPerStep limits the regular expression matching in one step, because a large pattern can take
	// seconds for 1,000 topic names. Matching a name costs its length in bytes times the pattern's
	// instruction count. With a typical pattern, a step matches about 2,000 names in a few
	// milliseconds. With the most expensive patterns, a step takes about 20 ms, or longer if matching
	// a single name exceeds that.
	workPerStep = 200_000
)

// resolution matches a group's regular expressions against all topic names, over several steps if
// needed. Nothing is written until it finishes.
type resolution struct {
	// topics is the metadata when the resolution started. Topics created later are left to the next
	// resolution.
	topics  Topics
	started kafka.Timestamp
	pace    coordinator.Pace
	// filter limits the topics that can match. Nil allows all.
	filter coordinator.TopicFilter
	// todo lists the remaining expressions. For todo[0], next is the name at which to resume and
	// matched holds the matches so far.
	todo    []string
	next    string
	matched []string
	// done holds the results of the finished expressions.
	done *order.Map[string, *record.ConsumerGroupRegularExpressionValue]
}

// countRegex returns the number of members that use a regular expression.
func (g *Group) countRegex(regex string) int {
	count, _ := g.counts.regexes.Get(regex)
	return count
}

// resolved returns the resolution of a regular expression, or nil.
func (g *Group) resolved(regex string) *record.ConsumerGroupRegularExpressionValue {
	value, _ := g.regexes.Get(regex)
	return value
}

// changeRegex handles a change of a member's regular expression, and schedules a resolution if one
// is due.
func (s *step) changeRegex(known, updated *member) (regexChange, *rejection) {
	before, after := known.regex(), updated.regex()
	change := regexSame
	fresh := false
	if before != after {
		change = regexChanged
		if before != "" && s.g.countRegex(before) == 1 {
			s.write(regexTombstone(s.g.id, before))
		}
		switch {
		case after == "":
			change = regexResolved
		case s.g.countRegex(after) == 0:
			if _, f := compileRegex(after); f != nil {
				return change, f
			}
			fresh = true
		case s.g.resolved(after) != nil:
			change = regexResolved
		}
	}
	if s.resolveDue(before, after, fresh) {
		s.g.resolveFor = s.Client.Topics
		s.g.timers.start(timerResolve, "", s.Moment.Now, 0)
	}
	return change, nil
}

// resolveDue reports whether the group's regular expressions must be resolved. That is the case if
// any is unresolved, topics were created, or the refresh interval has passed. before and after are
// the member's expression before and after the request. fresh is set if after is new to the group.
func (s *step) resolveDue(before, after string, fresh bool) bool {
	if !fresh && s.g.counts.regexes.Len() == 0 {
		return false
	}
	if s.g.resolving != nil || s.g.timers.isSet(timerResolve, "") {
		return false
	}
	// Wait at least resolveIntervalMin after the last resolution. All expressions are resolved
	// together, so the first one's timestamp is the time of that resolution. If the timestamp is in
	// the future, the wall clock was set back, and there is no wait.
	_, last, anyResolved := s.g.regexes.First()
	millis := func(d time.Duration) kafka.Timestamp { return kafka.Timestamp(d / time.Millisecond) }
	if anyResolved && s.Moment.Wall >= last.Timestamp &&
		s.Moment.Wall <= last.Timestamp+millis(resolveIntervalMin) {
		return false
	}
	subscribed := s.g.counts.regexes.Len()
	if before != after {
		if before != "" && s.g.countRegex(before) == 1 {
			subscribed--
		}
		if after != "" && s.g.countRegex(after) == 0 {
			subscribed++
		}
	}
	if subscribed == 0 {
		return false
	}
	return fresh || subscribed != s.g.regexes.Len() ||
		anyResolved && (last.Version < s.Topics.Created() ||
			s.Moment.Wall > last.Timestamp+millis(s.Settings.RegexRefreshInterval))
}

// resolve advances the resolution by one step, and writes the results when it finishes.
func (g *Group) resolve(c *Call) coordinator.Decision {
	if g.resolving == nil {
		g.resolving = &resolution{topics: c.Topics, started: c.Moment.Wall, pace: c.Pace,
			done: order.NewMap[string, *record.ConsumerGroupRegularExpressionValue](
				cmp.Compare[string])}
		g.resolving.filter, g.resolveFor = g.resolveFor, nil
		for regex := range g.counts.regexes.Entries() {
			g.resolving.todo = append(g.resolving.todo, regex)
		}
	}
	g.resolving.match(workPerStep)
	if len(g.resolving.todo) > 0 {
		g.timers.start(timerResolve, "", c.Moment.Now, 0)
		return coordinator.Decision{}
	}
	done := g.resolving.done
	g.resolving = nil
	s := &step{Call: c, g: g}
	s.writeResolved(done)
	return coordinator.Decision{Records: s.records}
}

// match continues the resolution until the work budget is spent.
func (r *resolution) match(work int) {
	for len(r.todo) > 0 && work > 0 {
		regex, f := compileRegex(r.todo[0])
		if f != nil {
			// The expression does not compile, although it was accepted earlier, possibly by a broker with
			// wider limits. Treat it as matching no topics.
			r.finish(nil)
			continue
		}
		work = r.matchFirst(regex, work)
	}
}

// matchFirst matches todo[0] against topic names and returns the remaining work budget.
func (r *resolution) matchFirst(regex pattern.Pattern, work int) (left int) {
	for name := range r.topics.Names(r.next) {
		if work <= 0 {
			r.next = name
			return 0
		}
		r.pace.Work(regex.Size)
		work -= regex.Size * (1 + len(name))
		if regex.Matches(name) && (r.filter == nil || r.filter.MayDescribe(name)) {
			r.matched = append(r.matched, name)
		}
	}
	r.finish(r.matched)
	return work
}

// finish records the result for todo[0] and moves to the next expression.
func (r *resolution) finish(topics []string) {
	r.done.Put(r.todo[0], &record.ConsumerGroupRegularExpressionValue{
		Topics: topics, Version: r.topics.Version(), Timestamp: r.started})
	r.todo, r.next, r.matched = r.todo[1:], "", nil
}

// writeResolved writes the results, and raises the group epoch if the matched topics changed. It
// skips expressions that are no longer in use.
func (s *step) writeResolved(done *order.Map[string, *record.ConsumerGroupRegularExpressionValue]) {
	change := s.g.subscriptionChange()
	bump := false
	for regex, value := range done.Entries() {
		if s.g.countRegex(regex) == 0 {
			continue
		}
		old := s.g.resolved(regex)
		if old == nil && len(value.Topics) > 0 || old != nil && !slices.Equal(old.Topics, value.Topics) {
			bump = true
			change.regex(old, -1)
			change.regex(value, 1)
		}
		s.write(&record.ConsumerGroupRegularExpression{GroupID: s.g.id, RegularExpression: regex,
			Value: value})
	}
	if !s.g.Exists() {
		return
	}
	hash := change.hash(s.Call)
	if bump || hash != s.g.metadataHash {
		s.logRebalance("topics matching a regular expression changed")
		s.write(s.g.epochRecord(s.g.epoch+1, hash))
		s.g.refresh = refresh{true, s.Topics.Version(), s.g.epoch + 1}
	}
}

// dropRegexes deletes the resolved expressions that only the given members use, and subtracts the
// matched topics in change.
func (s *step) dropRegexes(members []*member, change *change) {
	counts := order.NewMap[string, int](cmp.Compare[string])
	for _, m := range members {
		if m.regex() != "" {
			countText(counts, m.regex(), 1)
		}
	}
	for regex, count := range counts.Entries() {
		if s.g.countRegex(regex) == count {
			s.write(regexTombstone(s.g.id, regex))
			change.regex(s.g.resolved(regex), -1)
		}
	}
}

func regexTombstone(group, regex string) record.Record {
	return &record.ConsumerGroupRegularExpression{GroupID: group, RegularExpression: regex}
}
