package queue

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/core/base/units"
)

// RedrivePlan describes the dead letters that a redrive would process.
type RedrivePlan struct {
	// Topics are the source topics of the dead letters that were counted.
	Topics []string

	letters int64
	partial bool // letters is a lower bound
	pending []span
}

// PlanRedrive counts a queue's pending dead letters, or those in retry if it is not empty. It reads
// a limited number of them.
func (c *Client) PlanRedrive(ctx context.Context, name string, retry Selection) (
	*RedrivePlan, error) {
	topic, err := c.deadLetterTopic(ctx, name)
	if err != nil {
		return nil, err
	}
	spans, err := c.pendingSpans(ctx, name, topic, false)
	plan := &RedrivePlan{pending: spans}
	if err == nil && len(retry) > 0 {
		spans, err = retry.spans(spans)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, detailTimeout)
	defer cancel()
	chunks := 0
	err = c.scanSpans(ctx, name, spans, func(letters []DeadLetter, _ span) error {
		for _, letter := range letters {
			if plan.letters++; !slices.Contains(plan.Topics, letter.Source.Topic) {
				plan.Topics = append(plan.Topics, letter.Source.Topic)
			}
		}
		if chunks++; chunks > countedChunksMax {
			return errScanLimit
		}
		return nil
	})
	plan.partial = err != nil
	return plan, nil
}

func (c *Client) deadLetterTopic(ctx context.Context, name string) (string, error) {
	if _, err := c.group(ctx, name); err != nil {
		return "", err
	}
	configs, err := c.Settings(ctx, name)
	if topic := configs[DeadLetterTopic].Value; err == nil && topic != "" {
		return topic, nil
	}
	return "", cmp.Or(err, ErrNoDeadLetterTopic)
}

// Empty reports whether there is certainly nothing to redrive.
func (p *RedrivePlan) Empty() bool { return p.letters == 0 && !p.partial }

// String returns a text such as "12 dead letters".
func (p *RedrivePlan) String() string {
	if p.partial {
		return "at least " + units.Plural(p.letters, "dead letter")
	}
	return units.Plural(p.letters, "dead letter")
}

// restrict removes the dead letters that arrived after the plan from a result of pendingSpans.
func (p *RedrivePlan) restrict(pending []span) error {
	for i := range pending {
		switch s := &pending[i]; {
		case i >= len(p.pending):
			s.end = s.Offset
		case s.topicID != p.pending[i].topicID:
			return fmt.Errorf("the dead-letter topic %s was replaced after the preview; repeat the "+
				"redrive", p.pending[i].Topic)
		case p.pending[i].err == nil:
			s.end = min(s.end, p.pending[i].end)
		}
	}
	return nil
}
