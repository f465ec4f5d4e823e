package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

// The indexes find the same ACLs as a scan.
func TestACLFiltersAgreeWithScan(t *testing.T) {
	n := newNode(t)
	var err error
	n.view.Static, _, err = config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.AuthorizerClass, Value: config.StandardAuthorizer}}})
	if err != nil {
		t.Fatal(err)
	}
	names := []*string{new("*"), new("!"), new("a"), new("ab"), new("abc"), nil}
	principals := []*string{new("User:a"), new("User:b"), nil}
	for i := range 4 * 2 * 2 * 2 * 6 {
		n.apply(t, []record.Record{&record.AccessControlEntryRecord{ID: record.UUID{1, byte(i)},
			ResourceName: *names[i%4], Principal: *principals[i/4%2], PatternType: int8(3 + i/8%2),
			Operation: int8(3 + i/16%2), ResourceType: int8(2 + i/32), Host: fmt.Sprint(i),
			PermissionType: 3}})
	}
	for i := range 6 * 3 * 4 * 3 {
		f := acl.Filter{Name: names[i%6], Principal: principals[i/6%3], Type: acl.PatternType(1 + i/18%4),
			Resource: acl.ResourceType(1 + i/72), Operation: acl.AnyOperation, Permission: acl.AnyPermission}
		var got, want []string
		for one := range n.view.Image.ACLs().From(acl.Entry{}) {
			if f.Matches(&one.Entry) {
				want = append(want, one.Host)
			}
		}
		q := &kmsg.DescribeACLsRequest{ResourceName: f.Name, Principal: f.Principal, Operation: 1,
			ResourceType: kmsg.ACLResourceType(f.Resource), PermissionType: 1,
			ResourcePatternType: kmsg.ACLResourcePatternType(f.Type)}
		for _, resource := range controller.DescribeACLs(n.view, client(), q).Resources {
			for _, one := range resource.ACLs {
				got = append(got, one.Host)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("filter %d: got %v, want %v", i, got, want)
		}
	}
}

func TestManyTopics(t *testing.T) {
	suite.LongOnly(t)
	n := newNode(t)
	var names []string
	for i := range 6000 {
		names = append(names, fmt.Sprint("topic-", i))
	}
	creation := controller.NewAutoCreation(n.view, names, true).Request
	creation.Version = 4
	records, _ := controller.CreateTopics(n.view, client(), creation)
	n.apply(t, records)
	if created := n.view.Image.TopicCount(); created != 5000 {
		t.Fatalf("%d topics were created automatically", created)
	}

	q := &kmsg.DescribeConfigsRequest{IncludeSynonyms: true}
	for _, name := range names[:1000] {
		q.Resources = append(q.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: 2, ResourceName: name})
	}
	allocated := suite.AllocatedBytes(func() { controller.DescribeConfigs(n.view, client(), q) })
	if allocated > 2<<20 {
		t.Errorf("describing 1,000 topics allocates %d bytes", allocated)
	}
}

func TestTokenLookupsDoNotScan(t *testing.T) {
	n := newNode(t)
	var err error
	n.view.Static, _, err = config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.TokenSecret, Value: "a secret that is long enough for tokens"}}})
	if err != nil {
		t.Fatal(err)
	}
	n.view.Tokens = &controller.TokenIndex{}
	caller := &kafka.Caller{Principal: kafka.User("a")}
	create := func() []byte {
		records, r := controller.CreateToken(n.view, caller, &kmsg.CreateDelegationTokenRequest{})
		n.apply(t, records)
		return r.HMAC
	}
	renew := func(mac []byte, want kafka.ErrorCode) {
		_, r := controller.RenewToken(n.view, caller, &kmsg.RenewDelegationTokenRequest{HMAC: mac})
		if r.ErrorCode != int16(want) {
			t.Fatalf("a renewal returned %d, want %d", r.ErrorCode, want)
		}
	}
	oldest := create()
	cycles := func() {
		for range 100 {
			mac := create()
			renew(mac, kafka.None)
			records, _ := controller.ExpireToken(n.view, caller,
				&kmsg.ExpireDelegationTokenRequest{HMAC: mac, ExpiryPeriodMillis: -1})
			n.apply(t, records)
			renew(mac, kafka.ErrDelegationTokenNotFound)
			renew(oldest, kafka.None)
		}
	}
	few := suite.AllocatedBytes(cycles)
	for range 500 {
		create()
	}
	if many := suite.AllocatedBytes(cycles); many > 4*few {
		t.Errorf("%d bytes allocated with one token, and %d with 500", few, many)
	}
}
