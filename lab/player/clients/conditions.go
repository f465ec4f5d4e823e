package clients

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/scenario"
)

var errNothingSent = errors.New("no record has been sent")

// Evaluate returns the value of a condition's subject, or why it cannot be known now.
func (c *Clients) Evaluate(s *scenario.Statement) (scenario.Value, error) {
	switch {
	case s.Form.Args[0].Name != "of":
		return c.subject(s).evaluate(s)
	case s.Form.Yields == scenario.Time:
		d, err := c.duration(s.Name, filterOf(s))
		return scenario.TimeValue(d), err
	}
	count, err := c.count(s.Name, filterOf(s))
	return scenario.NumberValue(count), err
}

func filterOf(s *scenario.Statement) (f ledger.Filter) {
	switch kind, name, _ := strings.Cut(s.Get("of"), ":"); kind {
	case "producer":
		f.Producer = name
	case "consumer":
		f.Consumer = name
	case "group":
		f.Group = name
	case "topic":
		f.Topic = name
	case "partition":
		f.Partition = new(partitionNamed(name))
	}
	return f
}

func (c *Clients) count(name string, f ledger.Filter) (int, error) {
	switch name {
	case "sent":
		return c.ledger.Count(f).Sent, nil
	case "acknowledged":
		return c.ledger.Count(f).Acknowledged, nil
	case "failed":
		return c.ledger.Count(f).Failed, nil
	case "unknown":
		return c.ledger.Count(f).Unknown, nil
	case "pending":
		return c.ledger.Count(f).Pending, nil
	case "retries":
		return c.ledger.Count(f).Retries, nil
	case "consumed":
		consumed, _ := c.ledger.Deliveries(f)
		return consumed, nil
	case "redelivered":
		_, redelivered := c.ledger.Deliveries(f)
		return redelivered, nil
	case "skipped":
		return c.ledger.Skipped(f)
	}
	return c.audited(name, f)
}

func (c *Clients) audited(name string, f ledger.Filter) (int, error) {
	audit, err := c.ledger.Audit(f)
	if err != nil {
		return 0, err
	}
	switch name {
	case "lost":
		return len(audit.Lost), audit.InTransit
	case "duplicated":
		return audit.Duplicated, nil
	case "reordered":
		return audit.Reordered, nil
	case "aborted":
		return audit.Aborted, nil
	}
	return 0, errNoCondition(name)
}

func (c *Clients) duration(name string, f ledger.Filter) (time.Duration, error) {
	if c.ledger.Count(f).Sent == 0 {
		return 0, errNothingSent
	}
	var d *time.Duration
	switch name {
	case "unavailability":
		d = c.ledger.Availability(f).Unavailability
	case "longest-stall":
		d = c.ledger.Availability(f).LongestStall
	case "latency-p50":
		d = c.ledger.Latency(f).P50
	case "latency-p99":
		d = c.ledger.Latency(f).P99
	case "latency-max":
		d = c.ledger.Latency(f).Max
	default:
		return 0, errNoCondition(name)
	}
	if d == nil {
		return 0, ledger.ErrNoLatency
	}
	return *d, nil
}

func (cl *namedClient) evaluate(s *scenario.Statement) (scenario.Value, error) {
	switch s.Name {
	case "read":
		return valuesOf(cl.application.Reader.Read(cl.name)), nil
	case "polled":
		return valuesOf(cl.application.Polled), nil
	case "truncations":
		return scenario.NumberValue(cl.application.Truncations), nil
	case "end-offset":
		return cl.endOffset, nil
	case "assignment":
		return cl.assignment(), nil
	case "position":
		offset, ok := cl.consumer.Position(partitionNamed(s.Get("partition")))
		if !ok || !cl.node.Up() {
			return nil, nil
		}
		return scenario.NumberValue(offset), nil
	case "error":
		return strings.Fields(errorName(cl.lastError)), nil
	}
	return nil, errNoCondition(s.Name)
}

func (cl *namedClient) assignment() []string {
	names := []string{}
	if cl.consumer != nil && cl.node.Up() {
		for _, p := range cl.consumer.Assignment() {
			names = append(names, p.String())
		}
	}
	return names
}

func valuesOf(records []*ledger.Record) []string {
	values := make([]string, len(records))
	for i, r := range records {
		values[i] = r.Text()
	}
	return values
}

// errorName returns an error without its explanation, or "" for nil.
func errorName(err error) string {
	if err == nil {
		return ""
	}
	if code := codeOf(err); code != kafka.None {
		return code.String()
	}
	return err.Error()
}

func errNoCondition(name string) error {
	return fmt.Errorf("%s is not a condition on clients", name)
}
