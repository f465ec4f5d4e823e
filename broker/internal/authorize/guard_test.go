package authorize

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const secret = "secret"

// fill gives every list in v one element and sets every string to secret.
func fill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[kmsg.ConfigResourceType]():
		v.SetInt(int64(kmsg.ConfigResourceTypeTopic))
	case v.Kind() == reflect.String:
		v.SetString(secret)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	}
}

// authorizeFilled authorizes a request whose fields were set by fill. It returns the response and
// the encoded request that reached the handler, or nil if the handler was not called.
func authorizeFilled(t *testing.T, key, version int16,
	entries []acl.Entry) (response, handled []byte) {
	q := kmsg.RequestForKey(key)
	fill(reflect.ValueOf(q).Elem())
	q.SetVersion(version)
	metadata := image.Empty()
	if commit, ok := q.(*kmsg.TxnOffsetCommitRequest); ok { // version 6 has only the topic's ID
		commit.Topics[0].TopicID = kafka.TopicID{1}
		metadata = imageWithTopic(t, secret, kafka.TopicID{1})
	}
	q, err := wire.ParseKmsg(key, version, q.AppendTo(nil))
	if err != nil {
		t.Fatal(key, version, err)
	}
	g := Guard{Authorizer: acl.Authorizer{Entries: acl.List(entries)}, AtControllers: true,
		Caller: &kafka.Caller{Principal: kafka.Anonymous()},
		View:   controller.View{Image: metadata, Static: &config.Static{}},
		Audit:  &Audit{Log: func(string) {}, Now: func() kafka.Instant { return 0 }}}
	response, err = json.Marshal(g.Respond(q, func() kmsg.Response {
		handled = q.AppendTo([]byte{})
		return q.ResponseKind()
	}))
	if err != nil {
		t.Fatal(err)
	}
	return response, handled
}

func imageWithTopic(t *testing.T, name string, id kafka.TopicID) *image.Image {
	delta := image.Empty().Begin()
	if err := delta.Apply(&record.TopicRecord{Name: name, TopicID: id}); err != nil {
		t.Fatal(err)
	}
	next, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	return next
}

// Every version of every API is allowed with its permissions from wire.Permissions, and denied
// without them.
func TestEveryAPIRequiresItsPermissions(t *testing.T) {
	denial := regexp.MustCompile(`"ErrorCode":(29|30|31|53)\b`)
	withoutHandler := []int16{wire.KeyProduce, wire.KeyFetch, wire.KeyOffsetCommit,
		wire.KeyShareFetch, wire.KeyShareAcknowledge}
	filtered := []int16{wire.KeyListGroups, wire.KeyListTransactions, wire.KeyDescribeTopicPartitions}
	for _, api := range append(wire.Table(), wire.PeerTable()...) {
		permissions := wire.PermissionsOf(api.Key)
		var entries []acl.Entry
		for resource := acl.Topic; resource <= acl.User; resource++ {
			if operation := permissions.On(resource); operation != 0 {
				entries = append(entries, allow(operation, resource))
			}
		}
		if permissions.Open != (entries == nil) {
			t.Errorf("%s needs an entry in wire.Permissions, either open or with operations", api.Name)
		}
		if api.Key == wire.KeyMetadata {
			entries = append(entries, allow(acl.Create, acl.Topic))
		}
		for v := api.Min; v <= api.Max && !slices.Contains(withoutHandler, api.Key); v++ {
			if response, handled := authorizeFilled(t, api.Key, v, entries); handled == nil ||
				denial.Match(response) {
				t.Errorf("%s v%d with permissions: %s", api.Name, v, response)
			}
			if permissions.Open || slices.Contains(filtered, api.Key) {
				continue
			}
			response, handled := authorizeFilled(t, api.Key, v, nil)
			if bytes.Contains(handled, []byte(secret)) || !denial.Match(response) {
				t.Errorf("%s v%d without permissions: handled %q, response %s", api.Name, v, handled, response)
			}
		}
	}
}

func TestHandlersAreSkippedUntilACLsAreLoaded(t *testing.T) {
	for _, key := range []int16{wire.KeyDescribeDelegationToken, wire.KeyDescribeTopicPartitions} {
		g := Guard{Caller: &kafka.Caller{Principal: kafka.Anonymous()}}
		g.Respond(kmsg.RequestForKey(key), func() kmsg.Response {
			t.Errorf("%s is handled", kmsg.NameForKey(key))
			return nil
		})
	}
}

func allow(operation acl.Operation, resource acl.ResourceType) acl.Entry {
	return acl.Entry{Pattern: acl.Pattern{Resource: resource, Type: acl.Literal, Name: acl.Wildcard},
		Principal: acl.EveryUser, Host: acl.Wildcard, Operation: operation, Permission: acl.Allow}
}

func TestAuditLogIsLimitedAndQuoted(t *testing.T) {
	var lines []string
	var now kafka.Instant
	a := Audit{LogChanges: true, Now: func() kafka.Instant { return now },
		Log: func(line string) { lines = append(lines, line) }}
	hostile := "a\n\x1b[2J\u202e" + strings.Repeat("x", 30_000)
	caller := &kafka.Caller{Principal: kafka.Principal{Name: hostile}, ClientID: hostile}
	action := acl.Action{Operation: acl.Delete, Resource: acl.Group, Name: hostile}
	for range denialLinesMax + 7 {
		a.record(caller, wire.KeyDeleteGroups, action, acl.Decision{})
	}
	a.record(caller, wire.KeyDeleteGroups, action, acl.Decision{Allowed: true})
	now = now.Plus(auditWindow)
	a.record(caller, wire.KeyDeleteGroups, action, acl.Decision{})
	want := append(slices.Repeat([]string{"denied DELETE"}, denialLinesMax), "more than",
		"allowed DELETE", "7 refusals were not logged", "denied DELETE")
	if len(lines) != len(want) || a.Denials != denialLinesMax+8 {
		t.Fatalf("%d lines, %d refusals", len(lines), a.Denials)
	}
	for i, line := range lines {
		if !strings.HasPrefix(line, "audit: "+want[i]) || len(line) > 1000 ||
			strings.ContainsAny(line, "\n\x1b\u202e") {
			t.Errorf("line %d: %q", i, line)
		}
	}
}
