package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// anyLogDir lets the broker choose the log directory of a replica.
const anyLogDir = "any"

// Placement is the replica list of a partition, with the preferred leader first.
type Placement struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	// LogDirs is empty, or has a path or "any" for each replica.
	LogDirs []string `json:"log_dirs,omitempty"`
}

// String returns TOPIC-PARTITION.
func (p Placement) String() string { return partitionKey{p.Topic, p.Partition}.String() }

// ReassignmentPlan lists the target placements of partitions.
type ReassignmentPlan []Placement

// ParseReassignmentPlan parses and validates the JSON format of kafka-reassign-partitions.sh.
func ParseReassignmentPlan(text string) (plan ReassignmentPlan, err error) {
	file := struct {
		Version    int
		Partitions []struct {
			Topic     string
			Partition *int32 // pointers, because a missing or null number must not mean 0
			Replicas  []*int32
			LogDirs   []string `json:"log_dirs"`
		}
	}{Version: 1}
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return nil, locateJSONError(text, err)
	}
	if file.Version != 1 {
		return nil, fmt.Errorf("unsupported plan version %d: expected 1", file.Version)
	}
	for i, entry := range file.Partitions {
		if entry.Topic == "" || entry.Partition == nil || slices.Contains(entry.Replicas, nil) {
			return nil, fmt.Errorf(`entry %d needs a "topic", a "partition" and numeric "replicas"`, i+1)
		}
		p := Placement{Topic: entry.Topic, Partition: *entry.Partition, LogDirs: entry.LogDirs}
		for _, id := range entry.Replicas {
			p.Replicas = append(p.Replicas, *id)
		}
		plan = append(plan, p)
	}
	return plan, plan.validate()
}

func locateJSONError(text string, err error) error {
	offset := int64(0)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		offset = syntax.Offset
	} else if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		offset, err = wrong.Offset, fmt.Errorf("unexpected %s", wrong.Value)
		if wrong.Field != "" {
			err = fmt.Errorf("%w in %s", err, strings.ToLower(wrong.Field))
		}
	}
	return fmt.Errorf("line %d: %w", 1+strings.Count(text[:min(int(offset), len(text))], "\n"), err)
}

func (plan ReassignmentPlan) validate() error {
	if len(plan) == 0 {
		return errors.New(`the plan has no "partitions"`)
	}
	seen := map[string]bool{}
	for _, p := range plan {
		switch {
		case seen[p.String()]:
			return fmt.Errorf("%s is listed twice", p)
		case len(p.Replicas) == 0:
			return fmt.Errorf("%s has no replicas", p)
		case len(slices.Compact(slices.Sorted(slices.Values(p.Replicas)))) < len(p.Replicas):
			return fmt.Errorf("%s has two replicas on the same broker", p)
		case len(p.LogDirs) > 0 && len(p.LogDirs) != len(p.Replicas):
			return fmt.Errorf(`%s: "log_dirs" needs an absolute path or "any" for each replica`, p)
		}
		seen[p.String()] = true
	}
	return nil
}

// MarshalJSON returns the format that ParseReassignmentPlan reads.
func (plan ReassignmentPlan) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"version": 1, "partitions": []Placement(plan)})
}

// Topics returns the sorted names of the plan's topics.
func (plan ReassignmentPlan) Topics() (names []string) {
	for _, p := range plan {
		names = append(names, p.Topic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ReassignmentReview is the effect that a plan would have.
type ReassignmentReview struct {
	// Rollback has the current placement for each entry of the plan.
	Rollback ReassignmentPlan
	// TopicIDs identifies the topic of each entry.
	TopicIDs []kadm.TopicID
	// Deleted names the replicas that the plan removes.
	Deleted []string
	// Risks are the consequences that an operator should confirm.
	Risks []string
}

// Review checks a plan against the cluster without changing anything. Call it before Start: the
// controller validates each partition separately, so it would start the valid part of a plan that
// has a mistake.
func (plan ReassignmentPlan) Review(ctx context.Context, client kmsg.Requestor) (
	r ReassignmentReview, err error) {
	if err := plan.validate(); err != nil {
		return r, err
	}
	var h *Health
	ongoing, err := ReassignmentsDuring(ctx, client, func() (err error) {
		h, err = ReadHealth(ctx, client)
		return err
	})
	if err != nil {
		return r, err
	}
	risks := map[string][]Placement{}
	for _, p := range plan {
		now, exists := h.Metadata.Topics[p.Topic].Partitions[p.Partition]
		if !exists {
			return r, &Error{"reassign " + p.String(), kerr.UnknownTopicOrPartition,
				"the partition does not exist"}
		}
		risk := func(text string) { risks[text] = append(risks[text], p) }
		if one, moving := ongoing[PartitionID{p.Topic, p.Partition}]; moving {
			now.Replicas = one.Original()
			risk("the plan replaces the ongoing reassignment of")
		}
		if len(p.Replicas) < len(now.Replicas) {
			risk("the plan lowers the replication factor of")
		}
		for _, id := range p.Replicas {
			if h.Brokers[id] == nil {
				return r, fmt.Errorf("reassign %s: broker %d is not in the cluster", p, id)
			} else if !h.Brokers[id].Unfenced {
				risk(fmt.Sprintf("broker %d is down, which can stall the reassignment of", id))
			}
		}
		for _, id := range Without(now.Replicas, p.Replicas) {
			r.Deleted = append(r.Deleted, fmt.Sprintf("%s on broker %d", p, id))
		}
		r.TopicIDs = append(r.TopicIDs, h.Metadata.Topics[p.Topic].ID)
		r.Rollback = append(r.Rollback,
			Placement{Topic: p.Topic, Partition: p.Partition, Replicas: now.Replicas})
	}
	for text, partitions := range risks {
		r.Risks = append(r.Risks, text+" "+Abbreviate(partitions))
	}
	slices.Sort(r.Risks)
	return r, nil
}

// Without returns a copy of items that lacks the removed ones.
func Without[T comparable](items, removed []T) []T {
	return slices.DeleteFunc(slices.Clone(items),
		func(item T) bool { return slices.Contains(removed, item) })
}

// CheckLogDirs verifies that the plan names only online log directories of its brokers.
func (plan ReassignmentPlan) CheckLogDirs(ctx context.Context, adm *kadm.Client) error {
	for id, request := range plan.logDirRequests() {
		dirs, err := adm.DescribeBrokerLogDirs(ctx, id, kadm.TopicsSet{plan[0].Topic: {0: {}}})
		if err != nil {
			return wrap(fmt.Sprintf("describe the log directories of broker %d", id), err)
		}
		for path := range request {
			op := fmt.Sprintf("move replicas to %s on broker %d", path, id)
			if dir, exists := dirs[path]; !exists {
				return &Error{op, kerr.LogDirNotFound,
					"its log directories are " + strings.Join(slices.Sorted(maps.Keys(dirs)), ", ")}
			} else if dir.Err != nil {
				return wrap(op, dir.Err)
			}
		}
	}
	return nil
}
