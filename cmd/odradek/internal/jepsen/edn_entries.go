package jepsen

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unique"

	"odradek/jepsen/history"
)

// ednEntry is an invocation or a completion in Jepsen's history.
type ednEntry struct {
	line       int
	time       time.Duration
	kind       history.Type
	process, f string
	steps      []ednStep
	// other is the completion of an invocation, if any.
	other *ednEntry
	// keys were assigned by an :assign, or rebalanced during any other operation.
	keys []string
	// text is the value of a nemesis entry.
	text    string
	rewinds bool
}

// ednStep is a send of one record, or what a poll returned for one key.
type ednStep struct {
	key string
	// records has one element for a send, whose offset is -1 if it is unknown.
	records []history.Record
	isSend  bool
}

func (e *ednEntry) isNemesis() bool { return e.process == "nemesis" }

// sent identifies the record of a send.
func (s ednStep) sent() keyedValue { return keyedValue{s.key, s.records[0].Value} }

func (e *ednEntry) sends() []ednStep {
	return slices.DeleteFunc(slices.Clone(e.steps), func(s ednStep) bool { return !s.isSend })
}

// complete pairs an invocation with its completion, and adds the sends that the latter omits: all
// of them, or those after an error.
func (e *ednEntry) complete(result *ednEntry) error {
	e.other = result
	invoked := e.sends()
	reported := result.sends()
	if len(invoked) == 0 {
		return nil
	}
	count := len(invoked)
	if result.kind != history.OK || len(reported) == 0 {
		count = min(count, len(reported))
	}
	isSame := func(x, y ednStep) bool { return x.sent() == y.sent() }
	if !slices.EqualFunc(invoked[:count], reported, isSame) {
		return fmt.Errorf("the sends differ from the invocation on line %d", e.line)
	}
	result.steps = append(result.steps, invoked[count:]...)
	return nil
}

func parseEntry(f ednForm, line int) (*ednEntry, error) {
	if f.get(":process").isNil() || f.get(":f").isNil() {
		return nil, errors.New("expected an operation with :type, :process and :f, as in history.edn")
	}
	shared := func(keyword string) string { return unique.Make(f.get(keyword).name()).Value() }
	e := &ednEntry{
		line: line, kind: history.Type(shared(":type")), process: shared(":process"), f: shared(":f"),
		rewinds: f.get(":seek-to-beginning?").text == "true",
	}
	switch e.kind {
	case history.Invoke, history.OK, history.Fail, history.Info:
	default:
		return nil, fmt.Errorf(":type must be :invoke, :ok, :fail or :info, not %.40q", e.kind)
	}
	if nanoseconds, err := strconv.ParseInt(f.get(":time").text, 10, 64); err == nil {
		e.time = time.Duration(max(nanoseconds, 0))
	}
	for _, rebalance := range f.get(":rebalance-log").items {
		e.addKeys(rebalance.get(":keys"))
	}
	value := f.get(":value")
	switch {
	case value.isNil():
	case e.isNemesis():
		e.text = fmt.Sprintf("%.200s", value.name())
	case e.f == "assign":
		e.addKeys(value)
	case e.f == "send" || e.f == "poll" || e.f == "txn":
		return e, e.addSteps(value)
	}
	return e, nil
}

func (e *ednEntry) addKeys(list ednForm) {
	for _, key := range list.items {
		e.keys = append(e.keys, key.name())
	}
}

func (e *ednEntry) addSteps(list ednForm) error {
	if list.kind != '[' {
		return unexpectedStep(list)
	}
	for _, item := range list.items {
		var err error
		switch parts := item.items; {
		case len(parts) == 3 && parts[0].text == ":send":
			err = e.addSend(parts[1], parts[2])
		case len(parts) == 0 || len(parts) > 2 || parts[0].text != ":poll":
			err = unexpectedStep(item)
		case len(parts) == 2 && !parts[1].isNil():
			err = e.addPoll(parts[1])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func unexpectedStep(found ednForm) error {
	return fmt.Errorf("expected the Kafka workload's [:send key value] or [:poll], found %.60s", found)
}

func (e *ednEntry) addSend(key, value ednForm) (err error) {
	record := history.Record{Offset: -1, Value: value.String()}
	if e.kind != history.Invoke && value.kind == '[' {
		record, err = parseRecord(value)
	}
	e.steps = append(e.steps, ednStep{key.name(), []history.Record{record}, true})
	return err
}

func (e *ednEntry) addPoll(byKey ednForm) error {
	if byKey.kind != '{' {
		return fmt.Errorf("expected a map from keys to polled records, found %.60s", byKey)
	}
	for i := 0; i < len(byKey.items); i += 2 {
		pairs := byKey.items[i+1]
		if pairs.kind != '[' && !pairs.isNil() {
			return fmt.Errorf("expected a vector of polled records, found %.60s", pairs)
		}
		s := ednStep{key: byKey.items[i].name(), records: make([]history.Record, 0, len(pairs.items))}
		for _, pair := range pairs.items {
			record, err := parseRecord(pair)
			if err != nil {
				return err
			}
			if record.Offset < 0 {
				return fmt.Errorf("the polled record %.60s has no offset", pair)
			}
			s.records = append(s.records, record)
		}
		if len(s.records) > 0 {
			e.steps = append(e.steps, s)
		}
	}
	return nil
}

func parseRecord(pair ednForm) (history.Record, error) {
	if pair.kind == '[' && len(pair.items) == 2 {
		value := pair.items[1].String()
		if pair.items[0].isNil() {
			return history.Record{Offset: -1, Value: value}, nil
		}
		offset, err := strconv.ParseInt(pair.items[0].text, 10, 64)
		if err == nil && offset >= -1 && offset <= history.OffsetMax {
			return history.Record{Offset: offset, Value: value}, nil
		}
	}
	return history.Record{}, fmt.Errorf("expected [offset value], found %.60s", pair)
}
