package mirror

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// parseCatalog applies records of the form "SUBJECT VERSION [ID TEXT [REFERENCED_SUBJECT]]".
func parseCatalog(records string) *schemaCatalog {
	c := new(schemaCatalog)
	for record := range strings.SplitSeq(records, ",") {
		f := strings.Fields(record)
		var value []byte
		var reference string
		if len(f) > 4 {
			reference = fmt.Sprintf(`{"name":"r","subject":%q,"version":1}`, f[4])
		}
		if len(f) > 2 {
			value = fmt.Appendf(nil, `{"id":%s,"schema":%q,"references":[%s]}`, f[2], f[3], reference)
		}
		key := fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":%q,"version":%s}`, f[0], f[1])
		c.Apply(key, value, false)
	}
	return c
}

func TestSchemaCatalogConflict(t *testing.T) {
	target := parseCatalog("a 1 1 int, gone 1 2 int, gone 1")
	for source, want := range map[string]bool{
		"a 1 1 int, a 2 2 long":      false,
		"a 1 1 int, a 1, a 1 3 long": false,
		"b 1 1 int":                  false,
		":.east:a 1 1 long":          false,
		"a 1 1 long":                 true,
		"a 1 3 int":                  true,
		"b 1 1 long":                 true,
		"a 1":                        true,
	} {
		if err := target.Conflict(parseCatalog(source)); (err != nil) != want {
			t.Errorf("%s: got %v", source, err)
		}
	}
}

func TestSchemaCatalogFind(t *testing.T) {
	original, _ := parseCatalog("r 1 1 int, a 1 2 list r").Find("a", 2)
	for records, want := range map[string]bool{
		"r 1 7 int, b 1 2 list r":                     true,
		"r 1 1 long, a 1 2 list r":                    false,
		":.x:r 1 1 int, :.x:a 1 2 list r, b 1 2 long": true,
		":.x:r 1 1 int, :.x:a 1 2 list r, a 1 2 long": false,
		"r 1 1 int, a 1 2 list r, a 1":                false,
	} {
		if got, _ := parseCatalog(records).Find("a", 2); reflect.DeepEqual(got, original) != want {
			t.Errorf("%s: want the same schema: %v", records, want)
		}
	}
}
