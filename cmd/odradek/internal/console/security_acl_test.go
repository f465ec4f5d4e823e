package console

import (
	"net/url"
	"strings"
	"testing"

	"odradek/client/admin"
	"odradek/core/acl"
)

func TestBindingIsExact(t *testing.T) {
	want := acl.Entry{Pattern: admin.ParseACLPattern(acl.Group, " a&b\n\xff**"), Host: "*",
		Principal: "Group:x ", Operation: acl.All, Permission: acl.Deny}
	query, _ := url.ParseQuery(bindingQuery(want))
	if got, ok := readBinding(query); !ok || got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, field := range []string{"resource", "pattern", "operation", "permission"} {
		for _, value := range []string{"", "ANY", "MATCH"} {
			query, _ := url.ParseQuery(bindingQuery(want))
			query.Set(field, value)
			if _, ok := readBinding(query); ok {
				t.Errorf("accepted %s=%s", field, value)
			}
		}
	}
}

func TestInvalidACLForms(t *testing.T) {
	for form, want := range map[string]string{
		"principal=User:&topic=a":                         "user name",
		"principal=a&topic=a&host=192.0.2.1/24":           "single IP address",
		"principal=a&topic=a&preset=consumer":             "enter the group",
		"principal=a&name=a&preset=custom":                "at least one operation",
		"principal=a&name=a&preset=custom&operation=ANY":  "unknown operation",
		"principal=a&name=a&preset=custom&permission=ANY": "select a permission",
	} {
		values, _ := url.ParseQuery(form)
		if _, err := readACLForm(values).entries(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", form, err, want)
		}
	}
}
