package stats

import (
	"cmp"
	"reflect"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/wire"
	"odradek/internal/base/opaque"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests counts requests by API.
type Requests struct {
	byKey [kmsg.MaxKey + 1]*API
	// Follower counts the fetches of other nodes; those of consumers are under the key of Fetch.
	Follower API
}

// API counts the requests of one API.
type API struct {
	// Latency is from the arrival of a request until its response is given to the connection.
	Latency Latency
	errors  opaque.Map[kafka.ErrorCode, int64]
	// codes is where the API's response has error codes; nil before the first.
	codes []codeField
}

// Of returns the counters of an API that is served.
func (r *Requests) Of(key int16) *API {
	if r.byKey[key] == nil {
		r.byKey[key] = &API{}
	}
	return r.byKey[key]
}

// AddTo copies the counters, with the names of Kafka's RequestMetrics.
func (r *Requests) AddTo(s *Snapshot) {
	for key, counted := range &r.byKey {
		if counted != nil {
			api, _ := wire.Lookup(int16(key))
			counted.addTo(s, api.Name)
		}
	}
	r.Of(wire.KeyFetch).addTo(s, "FetchConsumer")
	r.Follower.addTo(s, "FetchFollower")
	r.Follower.addTo(s, "Fetch")
}

func (a *API) addTo(s *Snapshot, name string) {
	const prefix = "kafka_network_requestmetrics_"
	s.Add(a.Latency.Count, prefix+"requests_total", "request", name)
	s.AddLatency(&a.Latency, prefix+"totaltimems", "request", name)
	if a.errors == nil || name == "FetchConsumer" { // errors are under Fetch only
		return
	}
	for code, count := range a.errors.Entries() {
		s.Add(count, prefix+"errors_total", "request", name, "error", code.String())
	}
}

// CountError counts a code of a response, unless it is NONE.
func (a *API) CountError(code kafka.ErrorCode) {
	if code == kafka.None {
		return
	}
	if a.errors == nil {
		a.errors = order.NewMap[kafka.ErrorCode, int64](cmp.Compare)
	}
	count, _ := a.errors.Get(code)
	a.errors.Put(code, count+1)
}

// CountErrors counts the codes at every depth of a response.
func (r *Requests) CountErrors(response kmsg.Response) {
	a, value := r.Of(response.Key()), reflect.ValueOf(response).Elem()
	if a.codes == nil {
		a.codes = codeFields(value.Type())
	}
	a.countFields(value, a.codes)
}

// codeField is a field that is an error code or, with inner fields, a list of structs with some.
type codeField struct {
	index int
	inner []codeField
}

func codeFields(of reflect.Type) (fields []codeField) {
	for i := range of.NumField() {
		switch f := of.Field(i); {
		case f.Name == "ErrorCode":
			fields = append(fields, codeField{index: i})
		case f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct:
			if inner := codeFields(f.Type.Elem()); inner != nil {
				fields = append(fields, codeField{i, inner})
			}
		}
	}
	return fields
}

func (a *API) countFields(value reflect.Value, fields []codeField) {
	for _, f := range fields {
		field := value.Field(f.index)
		if f.inner == nil {
			a.CountError(kafka.ErrorCode(field.Int()))
			continue
		}
		for i := range field.Len() {
			a.countFields(field.Index(i), f.inner)
		}
	}
}
