package reloaded

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
)

// ProbesMax is the number of a group's members whose next heartbeat is compared. Each heartbeat can
// run the assignor.
const ProbesMax = 8

// Same asserts that two values are deeply equal.
func Same(what string, live, loaded any) {
	require(reflect.DeepEqual(live, loaded), what, live, loaded)
}

// SameResponse asserts that two responses are equal in their latest version, which it sets.
func SameResponse(what string, live, loaded kmsg.Response) {
	live.SetVersion(live.MaxVersion())
	loaded.SetVersion(loaded.MaxVersion())
	require(bytes.Equal(live.AppendTo(nil), loaded.AppendTo(nil)), what, live, loaded)
}

// SameDecision asserts that two decisions on one request have the same records and response.
func SameDecision(what string, live, loaded coordinator.Decision) {
	SameResponse(what, live.Responses[0].Response, loaded.Responses[0].Response)
	require(slices.EqualFunc(live.Records, loaded.Records, sameRecord), what, live, loaded)
}

func sameRecord(a, b coordinator.Record) bool {
	return bytes.Equal(a.AppendKey(nil), b.AppendKey(nil)) &&
		bytes.Equal(a.AppendValue(nil), b.AppendValue(nil))
}

func require(same bool, what string, live, loaded any) {
	if same {
		return
	}
	show := func(value any) []byte { //sim:unreached only a failing run gets here
		text, _ := json.Marshal(value) // unlike fmt, it follows pointers; the values are plain data
		return text
	}
	assert.Unreachable(fmt.Sprintf("a reload preserves %s\nlive:     %.4000s\nreloaded: %.4000s",
		what, show(live), show(loaded)))
}
