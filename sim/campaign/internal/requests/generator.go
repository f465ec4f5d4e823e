package requests

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/requestfuzz"
)

// generator fills in one request.
type generator struct {
	*sender
	op  *chance.Stream
	api wire.API
	// One field in unusualOneIn gets an unusual value.
	unusualOneIn uint64
	// The plausible fields of a request refer to this group, member and transactional ID.
	group, member, transaction string
	// joins is set if the member ignores what it has been issued.
	joins bool
	// resource is the type of the latest configuration resource, and setting is its latest setting.
	resource kmsg.ConfigResourceType
	setting  config.Definition
}

func newGenerator(s *sender, op *chance.Stream, api wire.API) *generator {
	g := &generator{sender: s, op: op, api: api, unusualOneIn: pick[uint64](op, 1000, 20, 8, 4),
		group:  pick(op, "classic", "consumer", "share", "streams"),
		member: pick(op, "a", "a", "b"), transaction: pick(op, "txn-1", "txn-2"), joins: op.OneIn(4)}
	for _, kind := range []struct{ api, group string }{{"Share", "share"}, {"Streams", "streams"},
		{"Consumer", "consumer"}, {"Join", "classic"}, {"Sync", "classic"}} {
		if strings.Contains(api.Name, kind.api) && !op.OneIn(8) {
			g.group = kind.group
		}
	}
	return g
}

// scope returns the owner of an issued field.
func (g *generator) scope(field string) string {
	switch field {
	case "MemberID", "MemberEpoch", "Generation":
		return g.group + "/" + g.member
	case "ProducerID", "ProducerEpoch":
		return g.transaction
	}
	return ""
}

// request returns a request of a random version.
func (g *generator) request() kmsg.Request {
	request := harness.EmptyRequest(g.api.Key)
	request.SetVersion(pick(g.op, g.api.Max, harness.DrawVersion(g.op, g.api.ServedFrom, g.api.Max)))
	filler := requestfuzz.Filler{Scalar: g.scalar, Present: g.present, List: g.list, Defaults: true}
	filler.Fill(request)
	g.restrain(request)
	return request
}

func (g *generator) unusual() bool { return g.op.OneIn(g.unusualOneIn) }

// scalar sets a field to a plausible or an unusual value.
func (g *generator) scalar(name string, field reflect.Value) {
	usual, other := g.valuesOf(name)
	switch {
	case g.unusual():
		g.fillUnusual(name, field, other)
	case g.recall(name, field), g.fillFromState(name, field):
	case field.Kind() == reflect.Bool:
		field.SetBool(g.op.OneIn(4))
	case len(usual) > 0:
		set(field, pick(g.op, usual...))
	}
}

// recall sets a field to the value that a broker has issued, if there is one.
func (g *generator) recall(name string, field reflect.Value) bool {
	joins := g.joins && (strings.HasSuffix(g.api.Name, "GroupHeartbeat") ||
		g.api.Key == wire.KeyJoinGroup || g.api.Key == wire.KeyInitProducerID)
	return !joins && g.known.recall(g.scope(name), name, field)
}

// isAbsent decides whether a plausible request omits a nullable field or a list.
func (g *generator) isAbsent(name string) bool {
	usual, _ := g.valuesOf(name)
	return len(usual) > 0 && pick(g.op, usual...) == absent
}

// present decides whether a nullable field is set. An unusual field inverts the plausible choice.
func (g *generator) present(name string) bool { return g.isAbsent(name) == g.unusual() }

// list chooses the shape of a list. An unusual one is null, empty or repeats an element.
func (g *generator) list(name string) requestfuzz.List {
	isAbsent := g.isAbsent(name)
	length := pick(g.op, 1, 1, 1, 2)
	unusual := g.unusual()
	if isAbsent != (unusual && g.op.OneIn(2)) {
		length = 0
		if g.op.OneIn(2) {
			length = requestfuzz.Absent
		}
	}
	return requestfuzz.List{Length: length, RepeatFirst: unusual}
}

// fillUnusual sets a field to one of its listed unusual values, or to an extreme of its type.
func (g *generator) fillUnusual(name string, field reflect.Value, listed []string) {
	switch {
	case len(listed) > 0 && (!g.op.OneIn(3) || isDuration(name)):
		set(field, pick(g.op, listed...))
	case field.Kind() == reflect.Bool:
		field.SetBool(true)
	case field.Kind() == reflect.String:
		field.SetString(pick(g.op, "", "", " ", "unknown", "not/legal", ".", strings.Repeat("x", 250),
			strings.Repeat("x", wire.TextBytesMax)))
	case field.Kind() == reflect.Slice:
		field.SetBytes(pick(g.op, nil, []byte{}, []byte("unknown"), []byte{0, 1, 0xff, 0xff, 0xff}))
	case field.Kind() == reflect.Array:
		field.Set(reflect.ValueOf([16]byte{15: pick[byte](g.op, 0, 1, 200)}))
	case field.CanInt() && g.op.OneIn(2) && g.recall(name, field):
		field.SetInt(field.Int() + pick[int64](g.op, -1, 1))
	default:
		smallest, largest := requestfuzz.Extremes(field)
		set(field, fmt.Sprint(pick(g.op, -2, -1, 0, 1, 2, 7, largest, smallest)))
	}
}

// isDuration reports whether a field limits how long a request waits, which must stay short.
func isDuration(name string) bool { return name == "TimeoutMillis" || name == "MaxWaitMillis" }

// set parses a value into a field. It leaves the field unchanged if the value is not of its type.
func set(field reflect.Value, text string) {
	number, err := strconv.ParseInt(text, 10, 64)
	switch value := reflect.ValueOf(number); {
	case field.Kind() == reflect.String:
		field.SetString(text)
	case field.Kind() == reflect.Slice:
		field.SetBytes([]byte(text))
	case err == nil && value.CanConvert(field.Type()):
		field.Set(value.Convert(field.Type()))
	}
}
