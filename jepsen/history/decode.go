package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// OffsetMax is the highest offset. It leaves room to add the length of a batch.
const OffsetMax = 1 << 62

// decoder converts the fields of one line.
type decoder struct {
	event Event
	// nulls holds the indexes of the null values.
	nulls []int
	err   error
}

// decode converts a valid JSON object.
func decode(line string) (Event, error) {
	var d decoder
	names := make([]string, 0, 16)
	object := gjson.Parse(line)
	object.ForEach(func(name, value gjson.Result) bool {
		d.field(name.Str, value)
		if slices.Contains(names, name.Str) {
			d.err = errors.New("given twice")
		}
		names = append(names, name.Str)
		if d.err != nil {
			d.err = fmt.Errorf("field %.40q: %w", name.Str, d.err)
		}
		return d.err == nil
	})
	if d.err != nil || d.event.Type == Header {
		// A newer version explains any other error.
		if version := object.Get("version"); version.Exists() && version.Int() != Version {
			return Event{}, fmt.Errorf("the file has format version %.20s, and this release reads "+
				"version %d", version.Raw, Version)
		}
	}
	if len(d.nulls) > 0 && d.event.Tombstones == nil {
		d.event.Tombstones = make([]bool, len(d.event.Values))
		for _, i := range d.nulls {
			d.event.Tombstones[i] = true
		}
	}
	return d.event, d.err
}

func (d *decoder) field(name string, value gjson.Result) {
	if value.Type == gjson.Null && name != "value" {
		return
	}
	e := &d.event
	switch name {
	case "type":
		e.Type = Type(d.name(value))
	case "process":
		e.Process = d.name(value)
	case "id":
		e.ID = d.integer(value, math.MinInt64, math.MaxInt64)
	case "f":
		e.F = Func(d.name(value))
	case "time":
		e.Time = d.seconds(value)
	case "topic":
		e.Topic = d.name(value)
	case "topic_id":
		e.TopicID = d.name(value)
	case "partition":
		e.Partition = int32(d.integer(value, 0, math.MaxInt32))
	case "offset":
		e.Offset = d.offset(value)
	case "start":
		e.Start = d.offset(value)
	case "end":
		e.End = d.offset(value)
	case "stable":
		e.Stable = d.offset(value)
	case "records":
		e.Records = []Record{}
		d.each(value, d.record)
	case "isolation":
		e.Isolation = Isolation(d.name(value))
	case "txn":
		e.Txn = d.name(value)
	case "error":
		e.Error = textOf(value)
	case "text":
		e.Text = textOf(value)
	case "meta":
	default:
		d.sendField(name, value)
	}
}

func (d *decoder) sendField(name string, value gjson.Result) {
	e := &d.event
	switch name {
	case "value", "values":
		if e.Values != nil {
			d.err = errors.New(`give either "value" or "values"`)
		} else if name == "value" {
			d.value(value)
		} else {
			d.each(value, d.value)
		}
	case "key":
		e.Keys = append(e.Keys, textOf(value))
	case "keys":
		d.each(value, func(key gjson.Result) { e.Keys = append(e.Keys, textOf(key)) })
	case "tombstones":
		d.each(value, func(flag gjson.Result) { e.Tombstones = append(e.Tombstones, d.flag(flag)) })
	case "acks":
		e.Acks = Acks(strings.TrimSuffix(d.name(value), ".0"))
		if e.Acks == "-1" {
			e.Acks = AcksAll
		}
	case "attempts":
		e.Attempts = int(d.integer(value, ManyAttempts, math.MaxInt32))
	case "producer":
		e.Producer = d.name(value)
	case "sequence":
		e.Sequence = d.offset(value)
	default:
		d.declarationField(name, value)
	}
}

func (d *decoder) declarationField(name string, value gjson.Result) {
	e := &d.event
	switch name {
	case "version":
		e.Version = int(d.integer(value, Version, Version))
	case "sealed":
		e.Sealed = d.flag(value)
	case "compacted":
		e.Compacted = d.flag(value)
	case "retention":
		e.Retention = d.flag(value)
	case "stale":
		e.Stale = d.flag(value)
	case "foreign":
		e.Foreign = d.flag(value)
	case "weak_acks":
		e.WeakAcks = d.flag(value)
	case "lossy":
		e.Lossy = d.flag(value)
	case "dense":
		e.Dense = d.flag(value)
	case "consumed":
		e.Consumed = d.flag(value)
	default:
		d.err = errors.New(`unknown; check the spelling, or put your own data under "meta"`)
	}
}

func (d *decoder) value(value gjson.Result) {
	if value.Type == gjson.Null {
		d.nulls = append(d.nulls, len(d.event.Values))
	}
	d.event.Values = append(d.event.Values, textOf(value))
}

func (d *decoder) record(pair gjson.Result) {
	var parts [3]gjson.Result
	count := 0
	pair.ForEach(func(_, part gjson.Result) bool {
		parts[count] = part
		count++
		return count < len(parts)
	})
	if !pair.IsArray() || count != 2 {
		d.expected("[offset, value]", pair)
		return
	}
	record := Record{d.integer(parts[0], 0, OffsetMax), textOf(parts[1])}
	d.event.Records = append(d.event.Records, record)
}

func (d *decoder) each(list gjson.Result, visit func(gjson.Result)) {
	if !list.IsArray() {
		d.expected("a list", list)
		return
	}
	list.ForEach(func(_, element gjson.Result) bool {
		visit(element)
		return d.err == nil
	})
}

func (d *decoder) name(value gjson.Result) string {
	if value.Type != gjson.String && value.Type != gjson.Number {
		d.expected("a string or a number", value)
	}
	return textOf(value)
}

func (d *decoder) flag(value gjson.Result) bool {
	if !value.IsBool() {
		d.expected("true or false", value)
	}
	return value.Bool()
}

// integer also accepts 7.0, which data frames write, and "7", which JavaScript clients return.
func (d *decoder) integer(value gjson.Result, low, high int64) int64 {
	n, err := strconv.ParseInt(strings.TrimSuffix(textOf(value), ".0"), 10, 64)
	if err != nil {
		d.expected("an integer", value)
	} else if n < low || n > high {
		d.expected(fmt.Sprintf("an integer from %d to %d", low, high), value)
	}
	return n
}

func (d *decoder) offset(value gjson.Result) *int64 {
	offset := d.integer(value, -1, OffsetMax)
	if offset < 0 {
		return nil
	}
	return &offset
}

func (d *decoder) seconds(value gjson.Result) time.Duration {
	nanoseconds := math.Round(value.Num * float64(time.Second))
	if value.Type != gjson.Number || nanoseconds < 0 || nanoseconds >= math.MaxInt64 {
		d.expected("a number of seconds from 0 to 9e9", value)
	}
	return time.Duration(nanoseconds)
}

func (d *decoder) expected(what string, found gjson.Result) {
	d.err = fmt.Errorf("expected %s, found %.40s", what, found.Raw)
}

// textOf returns a string's contents, or any other value's JSON with sorted keys and no spaces.
func textOf(value gjson.Result) string {
	if value.Type == gjson.String {
		return value.Str
	}
	if value.Type != gjson.JSON {
		return value.Raw
	}
	var parsed any
	parser := json.NewDecoder(strings.NewReader(value.Raw))
	parser.UseNumber()
	_ = parser.Decode(&parsed)           // the line is valid JSON
	canonical, _ := json.Marshal(parsed) // whatever was decoded can be encoded
	return string(canonical)
}
