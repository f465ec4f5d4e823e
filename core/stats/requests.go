package stats

import (
	"cmp"
	"reflect"

	"odradek/core/base/opaque"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests counts requests by API.
type Requests struct {
	byKey [kmsg.MaxKey + 1]*API
	// Follower counts fetches from other nodes. Consumer fetches are counted under the Fetch key.
	Follower API
}

// API counts the requests of one API.
type API struct {
	// Latency runs from a request's arrival until its response is passed to the connection.
	Latency Latency
	errors  opaque.Map[kafka.ErrorCode, int64]
	// codes locates the error code fields of the API's response. It is computed on first use.
	codes []codeField
}

// Of returns the counters of a supported API.
func (r *Requests) Of(key int16) *API {
	if r.byKey[key] == nil {
		r.byKey[key] = &API{}
	}
	return r.byKey[key]
}

// AddTo adds the counters to s, named as in Kafka's RequestMetrics.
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
	if a.errors == nil || name == "FetchConsumer" { // errors are reported only under Fetch
		return
	}
	for code, count := range a.errors.Entries() {
		s.Add(count, prefix+"errors_total", "request", name, "error", code.String())
	}
}

// CountError counts an error code other than NONE.
func (a *API) CountError(code kafka.ErrorCode) { a.AddErrors(code, 1) }

// AddErrors is like n calls of CountError.
func (a *API) AddErrors(code kafka.ErrorCode, n int64) {
	if code == kafka.None || n == 0 {
		return
	}
	if a.errors == nil {
		a.errors = order.NewMap[kafka.ErrorCode, int64](cmp.Compare)
	}
	count, _ := a.errors.Get(code)
	a.errors.Put(code, count+n)
}

// CountErrors counts all error codes in a response, including nested ones.
func (r *Requests) CountErrors(response kmsg.Response) {
	a, value := r.Of(response.Key()), reflect.ValueOf(response).Elem()
	if a.codes == nil {
		a.codes = codeFields(value.Type())
	}
	a.countFields(value, a.codes)
}

// codeField is an error code field or, if inner is set, a slice of structs that contain error
// codes.
type codeField struct {
	index int
	inner []codeField
}

func codeFields(structType reflect.Type) (fields []codeField) {
	for i := range structType.NumField() {
		switch f := structType.Field(i); {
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
