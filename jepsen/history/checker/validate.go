package checker

import (
	"errors"
	"fmt"
	"slices"

	"odradek/jepsen/history"
)

// validate rejects the fields of an invocation or completion that would otherwise be ignored.
func validate(e *history.Event, f history.Func) error {
	isSend := f == history.Send
	isRead := f == history.Poll || f == history.Scan
	isResult := e.Type != history.Invoke
	hasBounds := isResult && (isRead || f == history.Offsets)
	isDelete := f == history.DeleteRecords
	fields := [...]struct {
		name           string
		given, allowed bool
	}{
		{"value", hasValue(e), isSend},
		{"key", len(e.Keys) > 0, isSend},
		{"acks", e.Acks != "", isSend},
		{"offset", e.Offset != nil, isRead || isDelete || (isSend && isResult)},
		{"records", len(e.Records) > 0, isRead && e.Type == history.OK},
		{"start", e.Start != nil, hasBounds || (isDelete && isResult)},
		{"end", e.End != nil, hasBounds},
		{"stable", e.Stable != nil, hasBounds},
	}
	for _, field := range fields {
		if field.given && !field.allowed {
			return fmt.Errorf("the %q event of a %s cannot have %q", e.Type, f, field.name)
		}
	}
	switch e.Acks {
	case "", history.AcksAll, history.AcksLeader, history.AcksNone:
	default:
		return fmt.Errorf(`"acks" must be "all", -1, 1 or 0, not %.40q`, e.Acks)
	}
	switch e.Isolation {
	case "", history.ReadCommitted, history.ReadUncommitted:
	default:
		return fmt.Errorf(`"isolation" must be read_committed or read_uncommitted, not %.40q`,
			e.Isolation)
	}
	switch {
	case isResult:
	case isSend && len(e.Values) == 0:
		return errors.New(`a send needs "value" or "values"`)
	case len(e.Keys) > 0 && len(e.Keys) != len(e.Values),
		len(e.Tombstones) > 0 && len(e.Tombstones) != len(e.Values):
		return errors.New(`"keys" and "tombstones" must have one element for each value`)
	case e.Sequence != nil && e.Producer == "":
		return errors.New(`"sequence" needs "producer"`)
	case (f == history.Commit || f == history.Abort) && e.Txn == "":
		return fmt.Errorf(`%s needs "txn"`, f)
	}
	return nil
}

// hasValue ignores "value": null, which some recorders write in every event.
func hasValue(e *history.Event) bool {
	return len(e.Values) > 1 || (len(e.Values) == 1 && e.Values[0] != history.Null)
}

// differingField returns a field in which a completion contradicts its invocation, or "".
func differingField(call, result *history.Event) string {
	switch {
	case differs(call.F, result.F):
		return "f"
	case differs(topicOf(call).name, result.Topic):
		return "topic"
	case differs(call.TopicID, result.TopicID):
		return "topic_id"
	case differs(call.Partition, result.Partition):
		return "partition"
	case differs(call.Txn, result.Txn):
		return "txn"
	case differs(call.Acks, result.Acks):
		return "acks"
	case differs(call.Producer, result.Producer):
		return "producer"
	case differs(call.Isolation, result.Isolation):
		return "isolation"
	case hasValue(result) && !slices.Equal(call.Values, result.Values):
		return "value"
	case len(result.Keys) > 0 && !slices.Equal(call.Keys, result.Keys):
		return "key"
	case result.Sequence != nil && *result.Sequence != offsetOf(call.Sequence):
		return "sequence"
	case call.F != history.Send && result.Offset != nil && *result.Offset != offsetOf(call.Offset):
		return "offset"
	}
	return ""
}

func differs[T comparable](invoked, repeated T) bool {
	var omitted T
	return repeated != omitted && repeated != invoked
}
