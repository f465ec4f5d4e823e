package oracle

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// grant creates the ACL for `allow alice READ TOPIC $orders` or `deny ...`. A name ending in "*",
// other than "*" itself, is a prefix.
func (r *runner) grant(s statement) error {
	r.head(s, 0)
	words := strings.Fields(r.scope(0).topic(s.text))
	if len(words) != 5 {
		return errors.New("allow and deny require a user, an operation, a resource type and a name")
	}
	one := kmsg.CreateACLsRequestCreation{Principal: "User:" + words[1], Host: "*",
		ResourceName: words[4], ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral}
	if prefix, ok := strings.CutSuffix(words[4], "*"); ok && prefix != "" {
		one.ResourceName, one.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
	}
	if err := errors.Join(one.PermissionType.UnmarshalText([]byte(words[0])),
		one.Operation.UnmarshalText([]byte(words[2])),
		one.ResourceType.UnmarshalText([]byte(words[3]))); err != nil {
		return err
	}
	return r.changeACLs(&kmsg.CreateACLsRequest{Version: 3,
		Creations: []kmsg.CreateACLsRequestCreation{one}})
}

// revoke deletes all ACLs.
func (r *runner) revoke(s statement) error {
	r.head(s, 0)
	return r.changeACLs(&kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny}}})
}

func (r *runner) changeACLs(request kmsg.Request) error {
	response, err := r.setup(request)
	if err != nil {
		return err
	}
	code, err := follow(response, "Results[0].ErrorCode")
	if err == nil && code.Int() != 0 {
		return fmt.Errorf("the ACL change failed with error code %d", code.Int())
	}
	return err
}
