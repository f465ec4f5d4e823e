package coordinator

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
)

// This file compares the results of a live coordinator with those of one that was loaded
// from its log. A difference is a failed assertion that shows both results.

// ProbesMax is the number of a group's members whose next heartbeat is compared. Each heartbeat can
// run the assignor.
const ProbesMax = 8

// AssertSame asserts that two values are deeply equal.
func AssertSame(what string, live, loaded any) {
	require(reflect.DeepEqual(live, loaded), what, live, loaded)
}

// AssertSameResponse asserts that two responses are equal in their latest version, which it sets.
func AssertSameResponse(what string, live, loaded kmsg.Response) {
	live.SetVersion(live.MaxVersion())
	loaded.SetVersion(loaded.MaxVersion())
	require(bytes.Equal(live.AppendTo(nil), loaded.AppendTo(nil)), what, live, loaded)
}

// AssertSameDecision asserts that two decisions on one request have the same records and response.
func AssertSameDecision(what string, live, loaded Decision) {
	AssertSameResponse(what, live.Responses[0].Response, loaded.Responses[0].Response)
	require(slices.EqualFunc(live.Records, loaded.Records, sameRecord), what, live, loaded)
}

func sameRecord(a, b Record) bool {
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
