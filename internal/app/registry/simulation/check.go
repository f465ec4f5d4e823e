package simulation

import (
	"errors"
	"strings"

	"odradek/internal/gateway"
	"odradek/internal/registry/state"
	"odradek/internal/schema"
)

type schemaID struct {
	context string
	id      int
}

// observe checks an ID that a response, a snapshot or a committed record has. An ID keeps its
// schema for the whole run, whatever happens to the topic.
func (r *run) observe(subject string, id int, text string) {
	context, _ := schema.SplitSubject(subject)
	key := schemaID{context, id}
	if earlier, known := r.meanings[key]; known && earlier != text {
		r.fail(ruleID, "ID %d of context %q was %s, and is now %s", id, context, earlier, text)
	}
	r.meanings[key] = text
}

// checkHistory replays the committed transactions, and returns the final content of each topic.
func (r *run) checkHistory() map[topicID]*model {
	models := map[topicID]*model{r.inheritedIn: newModel()}
	for _, record := range r.inherited {
		models[r.inheritedIn].apply(r, record)
	}
	for _, c := range r.bed.Committed() {
		d, ok := c.Note.(*decision)
		if !ok {
			continue // maintenance
		} else if models[d.topic] == nil {
			models[d.topic] = newModel()
		}
		for _, record := range c.Records[gateway.TopicPartition{Topic: topic}] {
			models[d.topic].apply(r, record)
		}
		for _, request := range d.changes {
			request.commits++
		}
	}
	for _, request := range r.requests {
		r.checkOutcome(request)
	}
	return models
}

func (r *run) checkOutcome(q *request) {
	want := 0
	switch {
	case !q.returned || errors.Is(q.Err, schema.ErrUnavailable) &&
		strings.Contains(q.Err.Error(), "may have taken effect"):
		want = min(q.commits, 1)
	case q.Err == nil && q.changes:
		want = 1
	}
	if q.commits != want {
		r.fail(ruleOnce, "a %s request returned %v, and was committed %d times",
			q.name, q.Err, q.commits)
	}
}

// checkReplay loads what compaction has left of the topic.
func (r *run) checkReplay(want string) {
	s := state.New(state.Options{})
	for _, record := range r.bed.Reread(gateway.TopicPartition{Topic: topic}) {
		err := s.Apply(state.Record{Key: record.Key, Value: record.Value, Offset: record.Offset})
		if err != nil {
			r.fail(ruleReplay, "the record at offset %d is skipped: %v", record.Offset, err)
		}
	}
	if got := describe(s); got != want {
		r.fail(ruleReplay, "the topic has\n%sinstead of\n%s", got, want)
	}
	id := r.bed.Topic(topic).ID
	if highest := s.HighestID(schema.DefaultContext); highest < r.acknowledged[id] {
		r.fail(ruleReplay, "the topic's highest ID is %d, below %d", highest, r.acknowledged[id])
	}
}
