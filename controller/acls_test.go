package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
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
