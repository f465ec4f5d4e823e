package acl

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

func subject(name, host string) *Subject {
	who := NewSubject(kafka.Principal{Type: "User", Name: name}, host)
	return &who
}

// naive authorizes User:a from host 1 by scanning every entry.
func naive(entries []Entry, allowIfNoACL bool, action Action) bool {
	impliedBy := map[Operation][]Operation{Describe: {Read, Write, Delete, Alter},
		DescribeConfigs: {AlterConfigs}}[action.Operation]
	covered, allowed := false, false
	for _, e := range entries {
		named := e.Name == action.Name || e.Type == Literal && e.Name == "*" ||
			e.Type == Prefixed && strings.HasPrefix(action.Name, e.Name)
		if e.Resource != action.Resource || !named {
			continue
		}
		covered = true
		if e.Principal == "User:b" || e.Host == "2" {
			continue
		}
		same := e.Operation == All || e.Operation == action.Operation
		if e.Permission == Deny && same {
			return false
		}
		allowed = allowed || e.Permission == Allow && (same || slices.Contains(impliedBy, e.Operation))
	}
	return allowed || !covered && allowIfNoACL
}

func oneOf[T any](t *rapid.T, values ...T) T { return rapid.SampledFrom(values).Draw(t, "") }

func TestDecisionsMatchNaiveAuthorizer(t *testing.T) {
	names := []string{"a", "aa", "ab", "aab", "aba", "abb", "abab", "b", "ba", "*"}
	entry := rapid.Custom(func(t *rapid.T) Entry {
		pattern := Pattern{oneOf(t, Topic, Topic, Group), oneOf(t, Prefixed, Literal), oneOf(t, names...)}
		return Entry{pattern, oneOf(t, "User:a", "User:*", "User:b"), oneOf(t, "*", "1", "2"),
			oneOf(t, append(Topic.Operations(), All)...), oneOf(t, Allow, Deny)}
	})
	rapid.Check(t, func(t *rapid.T) {
		entries := rapid.SliceOfN(entry, oneOf(t, 0, 8, 30), 40).Draw(t, "entries")
		a := Authorizer{Settings{AllowIfNoACL: oneOf(t, false, true)}, List(entries)}
		for _, operation := range Topic.Operations() {
			some := false
			for _, name := range append(names, "z") {
				for _, action := range []Action{{operation, Topic, name}, {operation, Topic, name + "z"}} {
					got := a.Authorize(subject("a", "1"), action)
					if got.Allowed != naive(entries, a.AllowIfNoACL, action) {
						t.Fatalf("%v: allowed %v by %s", action, got.Allowed, got.Why())
					}
					if e := got.Entry; e != nil &&
						(!e.Covers(action.Name) || (e.Permission == Allow) != got.Allowed) {
						t.Fatalf("%v was not decided by %s", action, e)
					}
					some = some || got.Allowed
				}
			}
			if got := a.AuthorizeSome(subject("a", "1"), operation, Topic); got.Allowed != some {
				t.Fatalf("%v on some topic: allowed %v by %s", operation, got.Allowed, got.Why())
			}
		}
	})
}

func TestOnlySuperUsersBypassDenialsAndUnloadedACLs(t *testing.T) {
	node := NewSubject(Node(), "")
	denyAll := List([]Entry{{Pattern{Topic, Literal, "*"}, EveryUser, "*", All, Deny}})
	for _, entries := range []Index{nil, denyAll} {
		a := Authorizer{Settings{ParseSuperUsers(" User:CN=a,O=b ; User:c;"), true}, entries}
		for who, want := range map[*Subject]bool{subject("CN=a,O=b", "1"): true, subject("c", "1"): true,
			&node: true, subject(Node().Name, ""): false, subject("ANONYMOUS", ""): false} {
			if got := a.Authorize(who, Action{Read, Topic, "t"}); got.Allowed != want {
				t.Errorf("%s: allowed %v by %s", who.principal, got.Allowed, got.Why())
			}
		}
	}
}

func TestHostsMatchAsJavaWritesThem(t *testing.T) {
	for written, host := range map[string]string{"::1": "::1", "0:0:0:0:0:0:0:1": "::1",
		"fe80:0:0:0:0:0:a:1": "fe80::a:1%eth0", "1:0:0:0:0:0:0:0": "1::", "10.0.0.1": "::ffff:10.0.0.1"} {
		a := Authorizer{Entries: List([]Entry{
			{Pattern{Topic, Literal, "t"}, EveryUser, written, Read, Allow}})}
		if !a.Authorize(subject("a", host), Action{Read, Topic, "t"}).Allowed {
			t.Errorf("%s does not match %s", written, host)
		}
	}
}

type countingIndex struct {
	Index
	searches int
}

func (c *countingIndex) After(key Entry) *Entry {
	c.searches++
	return c.Index.After(key)
}

// HasNetworks reports that no entry has a CIDR range, as the index of a metadata image does.
func (c *countingIndex) HasNetworks() bool { return false }

func TestAuthorizeNeedsFewLookups(t *testing.T) {
	var entries []Entry
	for i := range 50_000 {
		entries = append(entries,
			Entry{Pattern{Topic, Prefixed, fmt.Sprintf("t%05d.", i)}, "User:7", "*", Read, Allow},
			Entry{Pattern{Topic, Literal, "*"}, fmt.Sprint("User:", i), "*", Write, Allow})
	}
	index := &countingIndex{Index: List(entries)}
	a, who, action := Authorizer{Entries: index}, subject("7", "1"), Action{Read, Topic, "t43210.x"}
	if !a.Authorize(who, action).Allowed || index.searches > 20 {
		t.Errorf("denied, or %d searches", index.searches)
	}
	if n := testing.AllocsPerRun(10, func() { a.Authorize(who, action) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestNames(t *testing.T) {
	for want := All; want <= TwoPhaseCommit; want++ {
		if got, err := ParseOperation(want.String()); got != want {
			t.Errorf("%v: %v, %v", want, got, err)
		}
	}
	if got, err := ParseResourceType("transactional-Id"); got != TransactionalID {
		t.Error(got, err)
	}
	if _, err := ParseOperation("any"); err == nil || Operation(99).String() != "UNKNOWN" {
		t.Error("ANY and 99 are no operations")
	}
}
