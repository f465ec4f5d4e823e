package confluent

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/registry/registrytest"
	"odradek/schema/serde"
)

var text = data.Value{Schema: &data.Schema{Type: data.TypeString}, Data: "x"}

func TestSubjects(t *testing.T) {
	for _, kind := range kinds {
		for _, c := range []struct {
			key            bool
			settings, want string
		}{
			{false, "", "t-value"},
			{true, "value.subject.name.strategy=" + recordStrategy, "t-key"},
			{true, "key.subject.name.strategy=" + recordStrategy, "db.t.Envelope"},
			{false, "value.subject.name.strategy=" + topicRecordStrategy, "t-db.t.Envelope"},
		} {
			f := newFixture(t)
			for _, register := range []string{"true", "false"} {
				source := f.open(kind, convert.Role{Key: c.key}, c.settings+" auto.register.schemas="+register)
				_, err := source.Append(t.Context(), []byte{}, "t", changeEvent(t))
				suite.NoError(f, err)
			}
			_, err := f.client.ByVersion(t.Context(), c.want, 1)
			suite.NoError(f, err)
		}
	}
}

func TestEqualSchemasAreRegisteredOnce(t *testing.T) {
	f, requests := newFixture(t), 0
	f.intercept = func(http.ResponseWriter, *http.Request) bool { requests++; return true }
	source := f.open(schema.Avro, convert.Role{}, "")
	for range 3 {
		_, err := source.Append(t.Context(), []byte{}, "t", changeEvent(t))
		suite.NoError(f, err)
	}
	if requests != 3 { // the registration, and the checks of the rules before and after it
		t.Errorf("%d requests", requests)
	}
}

func TestTombstonesNeedNoRegistry(t *testing.T) {
	f := newFixture(t)
	f.intercept = func(http.ResponseWriter, *http.Request) bool { return false }
	raw, err := f.encode(schema.Avro, "", data.Value{Schema: text.Schema})
	if got := show(f.decode(schema.Avro, "", nil)); raw != nil || err != nil || got != "any null" {
		t.Error(raw, err, got)
	}
}

func TestSchemaInHeader(t *testing.T) {
	f := newFixture(t)
	raw, err := f.encode(schema.Avro, "", text)
	suite.NoError(f, err)
	v, err := f.client.ByVersion(t.Context(), "t-value", 1)
	suite.NoError(f, err)
	guid, err := hex.DecodeString("01" + strings.ReplaceAll(v.GUID, "-", ""))
	suite.NoError(f, err)
	headers := []connect.Header{{Key: serde.ValueHeader}, {Key: serde.ValueHeader, Value: guid},
		{Key: serde.KeyHeader, Value: []byte("other")}}
	sink := f.open(schema.Avro, convert.Role{Sink: true}, "")
	if got := show(sink.Decode(t.Context(), raw[5:], "t", headers)); got != `string "x"` {
		t.Error(got)
	}
	guid[1]++ // an unknown schema, whose payload looks like the ID 0
	if _, err := sink.Decode(t.Context(), make([]byte, 8), "t", headers); classOf(err) != "schema" {
		t.Error(err)
	}
}

func classOf(err error) string {
	switch {
	case err == nil:
		return "none"
	case errors.Is(err, schema.ErrDenied):
		return "denied"
	case schema.Outage(err):
		return "outage"
	case errors.Is(err, convert.ErrSchema):
		return "schema"
	}
	return "record"
}

func TestErrorClasses(t *testing.T) {
	f := newFixture(t)
	f.register(schema.Avro, `"long"`)
	f.register(schema.JSON, `{}`)
	suite.NoError(f, f.client.SetLevel(t.Context(), "", "BACKWARD"))
	const tolerate = tolerateSchema + "=true"
	for _, c := range []struct {
		status              int
		settings, raw, want string // an empty raw writes a string
	}{
		{0, "", "\x00\x00\x00\x00\x01\x02", "none"},
		{0, "", "\x00\x00\x00\x00\x01\x02\x02", "record"},
		{0, "", `{"a":1}`, "record"},
		{0, "", "\x00\x00\x00\x00\x00\x00\x00\x07", "record"},
		{0, "", "\x00\x00\x00\x00\x02\x02", "schema"},
		{0, "", "\x00\x00\x00\x00\x09\x02", "schema"},
		{0, tolerate, "\x00\x00\x00\x00\x09\x02", "record"},
		{0, "", "", "schema"},
		{0, tolerate, "", "record"},
		{0, "auto.register.schemas=false", "", "schema"},
		{503, tolerate, "", "outage"},
		{404, tolerate, "\x00\x00\x00\x00\x01\x02", "outage"},
		{200, tolerate, "\x00\x00\x00\x00\x01\x02", "outage"},
		{403, tolerate, "\x00\x00\x00\x00\x01\x02", "denied"},
	} {
		f.intercept = func(w http.ResponseWriter, _ *http.Request) bool {
			if c.status != 0 {
				w.WriteHeader(c.status)
			}
			return c.status == 0
		}
		_, err := f.encode(schema.Avro, c.settings, text)
		if c.raw != "" {
			_, err = f.decode(schema.Avro, c.settings, []byte(c.raw))
		}
		if classOf(err) != c.want {
			t.Errorf("%#v: got %s: %v", c, classOf(err), err)
		}
	}
}

func TestCredentials(t *testing.T) {
	f, got := newFixture(t), ""
	f.intercept = func(_ http.ResponseWriter, r *http.Request) bool {
		got = r.Header.Get("Authorization")
		return true
	}
	for settings, want := range map[string]string{
		"": "",
		"basic.auth.credentials.source=USER_INFO basic.auth.user.info=u:p:q": "Basic dTpwOnE=",
		"schema.registry.basic.auth.user.info=u:p:q":                         "Basic dTpwOnE=",
		urlSetting + "=" + strings.Replace(f.url, "//", "//u:p%3Aq@", 1):     "Basic dTpwOnE=",
		"bearer.auth.token=t": "Bearer t",
	} {
		if _, err := f.encode(schema.Avro, settings, text); err != nil || got != want {
			t.Errorf("%s: got %q, %v", settings, got, err)
		}
	}
}

func TestURLMustBeAllowed(t *testing.T) {
	f := newFixture(t)
	c, err := f.configure(schema.Avro, convert.Role{}, "")
	if suite.NoError(f, err); !errors.Is(c.Open(connect.Access{}), connect.ErrNotAllowed) {
		t.Error("the host is allowed")
	}
}

func TestInvalidSettings(t *testing.T) {
	f := newFixture(t)
	for settings, want := range map[string]string{
		"schema.registry.url=":                                   "required",
		"schema.registry.url=mock://a":                           "has the form",
		"schema.registry.ssl.truststore.locaton=a":               "spelling",
		"schema.registry.url=a,a/contexts/.b":                    "different contexts",
		"basic.auth.credentials.source=USER_INFO":                "USER:PASSWORD",
		"basic.auth.credentials.source=SASL_INHERIT":             "unsupported value",
		"bearer.auth.client.id=a":                                "only bearer.auth.token",
		"use.latest.version=true":                                "has no effect",
		"generate.struct.for.nulls=true":                         "always read as null",
		"optional.for.nullables=true wrapper.for.nullables=true": "only one",
	} {
		if _, err := f.configure(schema.Protobuf, convert.Role{}, settings); !matches(
			fmt.Sprint("error: ", err), "error: "+want) {
			t.Errorf("%s: got %v", settings, err)
		}
	}
}

// A new registry assigns the old IDs to other schemas.
func TestSinkFollowsAReplacedRegistry(t *testing.T) {
	const record = `{"type":"record","name":"R","fields":[%s]}`
	const a, b = `{"name":"a","type":"int"}`, `{"name":"b","type":"int"}`
	f := newFixture(t)
	sink := f.open(schema.Avro, convert.Role{Sink: true}, "")
	for _, c := range []struct{ topic, fields, document, want string }{
		{"t", a + "," + b, `{"a":1,"b":2}`, `{a int32, b int32} {"a":1,"b":2}`},
		{"u", b + "," + a, `{"a":1,"b":2}`, `{b int32, a int32} {"b":2,"a":1}`},
		{"t", b, `{"b":2}`, `{b int32} {"b":2}`},
	} {
		replacement := registrytest.Handler()
		f.intercept = func(w http.ResponseWriter, r *http.Request) bool {
			replacement.ServeHTTP(w, r)
			return false
		}
		raw := f.produce(f.register(schema.Avro, fmt.Sprintf(record, c.fields)), c.document)
		if got := show(sink.Decode(t.Context(), raw, c.topic, nil)); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestSinkFindsANewLatestVersionBeforeRejectingARecord(t *testing.T) {
	f := newFixture(t)
	sink := f.open(schema.Avro, convert.Role{Sink: true}, selectLatest)
	for _, c := range [][3]string{{`"int"`, "1", "int32 1"},
		{`"long"`, "5000000000", "int64 5000000000"}} {
		raw := f.produce(f.register(schema.Avro, c[0]), c[1])
		if got := show(sink.Decode(t.Context(), raw, "t", nil)); got != c[2] {
			t.Errorf("got %s, want %s", got, c[2])
		}
	}
}

// hangingTransport fails each request after a time on its own clock, unless that is 0.
type hangingTransport struct {
	timeout time.Duration
	calls   int
	now     time.Time
}

func (h *hangingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	h.calls++
	h.now = h.now.Add(h.timeout)
	if h.timeout == 0 {
		return &http.Response{}, nil
	}
	return nil, errors.New("timeout")
}

func TestBreakerNoticesARecoveryDuringALongRest(t *testing.T) {
	next := &hangingTransport{timeout: 30 * time.Second}
	b := &breaker{next, func() time.Time { return next.now }, map[string]failure{}}
	for i, step := range []struct {
		timeout, pause time.Duration
		wantCalls      int
		succeeds       bool
	}{
		{30 * time.Second, restFactor * probeTimeout, 1, false},
		{probeTimeout, 0, 2, false},
		{0, restFactor * probeTimeout, 2, false},
		{0, 0, 3, true},
		{0, 0, 4, true},
	} {
		next.timeout = step.timeout
		_, err := b.RoundTrip(&http.Request{URL: &url.URL{}})
		if (err == nil) != step.succeeds || next.calls != step.wantCalls {
			t.Fatalf("request %d: %d calls, %v", i, next.calls, err)
		}
		next.now = next.now.Add(step.pause)
	}
}

func TestBreakerRestsAfterATimeout(t *testing.T) {
	next := &hangingTransport{timeout: time.Second}
	b := &breaker{next, func() time.Time { return next.now }, map[string]failure{}}
	for i, want := range []int{1, 1, 2} {
		if _, err := b.RoundTrip(&http.Request{URL: &url.URL{}}); err == nil || next.calls != want {
			t.Fatalf("request %d: %d calls, %v", i, next.calls, err)
		}
		next.now = next.now.Add(restFactor * time.Second * 2 / 3)
	}
}
