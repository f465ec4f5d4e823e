package confluent

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// restarted is a source that restarts before each record, and keeps only its notes.
type restarted struct {
	*fixture
	kind   schema.Type
	role   convert.Role
	notes  map[string][]byte
	tail   convert.Tail
	header connect.Header
}

func newRestarted(t *testing.T, kind schema.Type, role convert.Role) *restarted {
	return &restarted{fixture: newFixture(t), kind: kind, role: role, notes: map[string][]byte{}}
}

func (r *restarted) write(settings string, v data.Value) ([]byte, error) {
	source := r.open(r.kind, r.role, settings)
	memory := convert.NewMemory(r.notes)
	source.UseMemory(memory)
	source.UseTail(r.tail)
	raw, err := source.Append(r.Context(), []byte{}, "t", v)
	if err == nil {
		maps.Copy(r.notes, memory.TakeChanges())
	}
	r.header = source.Header()
	return raw, err
}

func (r *restarted) expectStop(settings string, v data.Value, cause string) {
	r.Helper()
	_, err := r.write(settings, v)
	r.expectMatch(fmt.Sprint("error: ", err), "error: "+cause)
	if !errors.Is(err, convert.ErrSchema) {
		r.Errorf("errors.tolerance applies to %v", err)
	}
}

// loseRegistry replaces the registry with an empty one, until intercept is reset.
func (f *fixture) loseRegistry() {
	empty := registrytest.Handler()
	f.intercept = func(w http.ResponseWriter, r *http.Request) bool {
		empty.ServeHTTP(w, r)
		return false
	}
}

// The newest records have version 1 again, which an older backup has too.
func TestLostVersionBeforeTheNewestRecordsStopsASource(t *testing.T) {
	r := newRestarted(t, schema.Protobuf, convert.Role{})
	for _, columns := range []string{"ab", "abc"} { // by a release without notes
		suite.Must(r.encode(schema.Protobuf, "", rowOf(t, columns)))
	}
	suite.Must(r.write("", rowOf(t, "ab")))
	r.loseRegistry()
	suite.Must(r.encode(schema.Protobuf, "", rowOf(t, "ab")))
	suite.Must(r.write("", rowOf(t, "ab")))
	r.expectStop("", rowOf(t, "abd"), "no longer has schema 2")

	lost := r.intercept
	r.intercept = nil
	r.expectMatch(r.numbersOf(r.write("", rowOf(t, "abd"))), "a1 b2 d4")
	r.intercept = lost
	r.expectMatch(r.numbersOf(r.write("ignore.lost.schemas=true", rowOf(t, "abd"))), "a1 b2 d3")
	r.expectMatch(r.numbersOf(r.write("", rowOf(t, "abde"))), "a1 b2 d3 e4")
}

func TestNewSubjectMayChangeAUnit(t *testing.T) {
	for _, kind := range kinds {
		r := newRestarted(t, kind, convert.Role{})
		suite.Must(r.write("", oneField(t, millisField, "1")))
		suite.Must(r.write("", oneField(t, microsField, "1")))
	}
}

func TestLostKeySchemaGetsNoOtherID(t *testing.T) {
	for _, kind := range kinds {
		r := newRestarted(t, kind, convert.Role{Key: true})
		key := rowOf(t, "a")
		first := suite.Must(r.write("", key))
		running := r.open(kind, r.role, "")
		suite.Must(running.Append(t.Context(), []byte{}, "t", key))
		suite.Must(r.client.DeleteSubject(t.Context(), "t-key", false))
		r.expectMatch(string(suite.Must(r.write("", key))), string(first))

		r.loseRegistry()
		r.expectStop("", key, "keys would get another ID")
		running.(*converter).lookups("t").Expire()
		_, err := running.Append(t.Context(), []byte{}, "t", key)
		r.expectMatch(fmt.Sprint("error: ", err), "error: keys would get another ID")
		suite.Must(r.write(ignoreLost+"=true", key))
		suite.Must(r.write("", key))
	}
}

func TestMergedBackupGivesKeysNoOtherID(t *testing.T) {
	for _, kind := range kinds {
		r := newRestarted(t, kind, convert.Role{Key: true})
		ctx := t.Context()
		key := rowOf(t, "a")
		first := suite.Must(r.write("", key))
		backup := suite.Must(client.Export(ctx, r.client))
		r.loseRegistry()
		suite.Must(r.client.Register(ctx, "skip", schema.Definition{Text: `"int"`}, false)) // ID 1
		suite.Must(r.client.DeleteSubject(ctx, "skip", false))
		suite.Must(r.client.DeleteSubject(ctx, "skip", true))
		suite.Must(r.open(kind, r.role, "").Append(ctx, []byte{}, "t", key)) // another producer
		suite.NoError(t, backup.Merge(ctx, r.client))
		plan := suite.Must(backup.Compare(ctx, r.client))
		suite.NoError(t, plan.Apply(ctx, r.client, func(int) {}))
		r.expectStop("", key, "delete version 1 permanently")
		suite.NoError(t, r.client.DeleteVersion(ctx, "t-key", 1, false))
		suite.NoError(t, r.client.DeleteVersion(ctx, "t-key", 1, true))
		r.expectMatch(string(suite.Must(r.write("", key))), string(first))
	}
}

func TestUnusedKeySchemaMayBeDeleted(t *testing.T) {
	r := newRestarted(t, schema.Avro, convert.Role{Key: true})
	ctx := t.Context()
	suite.NoError(t, r.client.SetLevel(ctx, "", "NONE"))
	suite.Must(r.client.Register(ctx, "t-key", schema.Definition{Text: `"int"`}, false))
	suite.Must(r.write("", rowOf(t, "a")))
	suite.NoError(t, r.client.DeleteVersion(ctx, "t-key", 1, false))
	suite.NoError(t, r.client.DeleteVersion(ctx, "t-key", 1, true))
	suite.Must(r.write("", rowOf(t, "ab")))
}

func emptyTopic(string, bool, func([]byte) bool) ([][]byte, error) { return nil, nil }

func expiredTopic(string, bool, func([]byte) bool) ([][]byte, error) {
	return nil, convert.ErrUnsearched
}

func TestRecreatedTopicNeedsNoLostSchema(t *testing.T) {
	for _, kind := range kinds {
		r := newRestarted(t, kind, convert.Role{Key: true})
		key := rowOf(t, "a")
		suite.Must(r.write("", key))
		r.loseRegistry()
		r.tail = expiredTopic
		r.expectStop("", key, "keys would get another ID")
		r.tail = emptyTopic
		suite.Must(r.write("", key))
	}
}

func TestRecreatedTopicMayHaveAnotherUnit(t *testing.T) {
	r := newRestarted(t, schema.Protobuf, convert.Role{Key: true})
	millis := oneField(t, millisField, "1")
	micros := oneField(t, microsField, "1000")
	suite.Must(r.write(bare, millis))
	r.tail = expiredTopic
	r.expectStop("", micros, allowUnitChanges)
	r.tail = emptyTopic
	suite.Must(r.write("", micros))

	source := r.open(r.kind, r.role, "")
	source.UseTail(emptyTopic) // its first transaction is still open
	suite.Must(source.Append(t.Context(), []byte{}, "t", micros))
	_, err := source.Append(t.Context(), []byte{}, "t", millis)
	r.expectMatch(fmt.Sprint("error: ", err), "error: "+allowUnitChanges)
}

func TestPlainNumberKeepsItsUnit(t *testing.T) {
	millis := oneField(t, millisField, "1")
	micros := oneField(t, microsField, "1000")
	for _, c := range []struct {
		kind     schema.Type
		key      bool
		settings string
	}{
		{schema.Protobuf, true, ""},
		{schema.Protobuf, false, "auto.register.schemas=false"},
		{schema.Protobuf, false, bare},
		{schema.Protobuf, false, ""},
		{schema.Avro, true, selectLatest},
		{schema.JSON, false, selectLatest},
	} {
		r := newRestarted(t, c.kind, convert.Role{Key: c.key})
		settings := ""
		if c.kind == schema.Protobuf {
			settings = bare
		}
		first := suite.Must(r.write(settings, oneField(t, `"type":"int64"`, "1")))
		const prefixBytes = 5
		adopted := suite.Must(r.write(c.settings, millis))
		r.expectMatch(string(adopted[prefixBytes:]), string(first[prefixBytes:]))
		r.expectStop(c.settings, micros, allowUnitChanges)
		suite.Must(r.write(c.settings+" "+allowUnitChanges+"=true", micros))
		suite.Must(r.write(c.settings, micros))
		r.expectStop(c.settings, millis, allowUnitChanges)
	}
}

func TestHeaderHasTheUnitOfAPlainNumber(t *testing.T) {
	r := newRestarted(t, schema.Protobuf, convert.Role{Key: true})
	key := oneField(t, `"type":"array","items":{`+millisField+`}`, "[1]")
	suite.Must(r.write(bare, key))
	r.expectMatch(string(r.header.Value), "")
	raw := suite.Must(r.write("", key))
	r.expectMatch(string(r.header.Value), "1 .a=io.debezium.time.Timestamp")

	sink := r.open(schema.Protobuf, convert.Role{Key: true, Sink: true}, "")
	for _, c := range [][2]string{
		{string(r.header.Value), "io.debezium.time.Timestamp"},
		{"2 .a=io.debezium.time.Timestamp", ""},
		{"1 .b=x .a.b=y = a", ""},
		{"", ""},
	} {
		headers := []connect.Header{{Key: r.header.Key, Value: []byte(c[0])}}
		v, err := sink.Decode(t.Context(), raw, "t", headers)
		r.expectMatch(show(v, err), `{a [int64?]?} {"a":[1]}`)
		field, _ := v.Field("a")
		r.expectMatch(field.Schema.Value.Parameter(exact.TypeName), c[1])
	}

	r = newRestarted(t, schema.Protobuf, convert.Role{Key: true})
	suite.Must(r.write("", key))
	r.expectMatch(string(r.header.Value), "") // a new subject has the unit
}
