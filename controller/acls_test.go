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
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The part of an ACL request that exceeds a limit has no effect.
func TestLimitsOfACLRequests(t *testing.T) {
	v := newNode(t).view
	var err error
	v.Static, _, err = config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.AuthorizerClass, Value: config.StandardAuthorizer}}})
	if err != nil {
		t.Fatal(err)
	}
	create := &kmsg.CreateACLsRequest{}
	for i := range 10_001 {
		create.Creations = append(create.Creations, kmsg.CreateACLsRequestCreation{ResourceType: 2,
			ResourceName: fmt.Sprint(i), ResourcePatternType: 3, Principal: "User:a", Host: "*",
			Operation: 3, PermissionType: 3})
	}
	records, created := controller.CreateACLs(v, client(), create)
	if len(records) > 0 || created.Results[0].ErrorCode != int16(kafka.ErrPolicyViolation) {
		t.Fatalf("too many at once: %d records, %+v", len(records), created.Results[0])
	}
	create.Creations = create.Creations[:10_000]
	records, _ = controller.CreateACLs(v, client(), create)
	delta := v.Image.Begin()
	for _, one := range records {
		if err := delta.Apply(one); err != nil {
			t.Fatal(err)
		}
	}
	if v.Image, _, err = delta.Finish(image.Provenance{}); err != nil {
		t.Fatal(err)
	}
	type filters = []kmsg.DeleteACLsRequestFilter
	all := filters{{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}}[0]
	one, none := all, all
	one.ResourceName, none.ResourceType = new("7"), kmsg.ACLResourceTypeGroup
	for deleted, list := range []filters{append(slices.Repeat(filters{none}, 400), one), {one, all}} {
		records, r := controller.DeleteACLs(v, client(), &kmsg.DeleteACLsRequest{Filters: list})
		last := r.Results[len(list)-1]
		if len(records) != deleted || last.ErrorCode != int16(kafka.ErrInvalidRequest) {
			t.Errorf("%d filters: %d records, error %d", len(list), len(records), last.ErrorCode)
		}
	}
}

// A CIDR range can be created from metadata.version 4.4-IV1, and applies until it is deleted.
func TestNetworkACLs(t *testing.T) {
	n := newNode(t)
	var err error
	n.view.Static, _, err = config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.AuthorizerClass, Value: config.StandardAuthorizer}}})
	if err != nil {
		t.Fatal(err)
	}
	allowed := func() bool {
		caller := &kafka.Caller{Principal: kafka.User("a"), Host: "10.1.2.3"}
		return n.view.Allows(caller, acl.Read, acl.Topic)("t")
	}
	for _, step := range []struct {
		level int16
		host  string
		want  kafka.ErrorCode
	}{{31, "10.0.0.0/8", kafka.ErrUnsupportedVersion}, {32, "", kafka.ErrInvalidRequest},
		{32, "10.0.0.0/33", kafka.ErrInvalidRequest}, {32, "10.0.0.0/8", kafka.None}} {
		n.apply(t, []record.Record{
			&record.FeatureLevelRecord{Name: controller.MetadataVersionFeature, Level: step.level}})
		records, r := controller.CreateACLs(n.view, client(), &kmsg.CreateACLsRequest{
			Creations: []kmsg.CreateACLsRequestCreation{{ResourceType: 2, ResourceName: "t",
				ResourcePatternType: 3, Principal: "User:a", Host: step.host, Operation: 3,
				PermissionType: 3}}})
		n.apply(t, records)
		if code := kafka.ErrorCode(r.Results[0].ErrorCode); code != step.want ||
			allowed() != (code == kafka.None) {
			t.Errorf("%+v: %v, allowed %t", step, code, allowed())
		}
	}
	for _, level := range []int16{32, 30} { // a range at level 30 is from an older version
		n.apply(t, []record.Record{
			&record.FeatureLevelRecord{Name: controller.MetadataVersionFeature, Level: level}})
		if err := n.view.CheckNetworkACLs(); (err != nil) != (level == 30) || !allowed() {
			t.Errorf("level %d: %v, allowed %t", level, err, allowed())
		}
	}
	records, _ := controller.DeleteACLs(n.view, client(), &kmsg.DeleteACLsRequest{
		Filters: []kmsg.DeleteACLsRequestFilter{
			{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}}})
	if n.apply(t, records); allowed() || n.view.Image.ACLs().HasNetworks() {
		t.Error("the range applies after its deletion")
	}
}
