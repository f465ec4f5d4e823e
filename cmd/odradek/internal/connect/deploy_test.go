package connect

import (
	"slices"
	"testing"

	"odradek/client/connectapi"
)

func TestAFileWithASaltDoesNotOmitItsMaskedSetting(t *testing.T) {
	const prefix = "column.mask.hash.MD5.with.salt."
	current := connectapi.Config{prefix + "[hidden]-1": "a", prefix + "[hidden]-2": "b"}
	next := connectapi.Config{prefix + "x": "a", prefix + "y": "b"}
	if omitted := omittedSettings(current, next); len(omitted) > 0 {
		t.Errorf("omitted %v", omitted)
	}
	delete(next, prefix+"y")
	omitted := omittedSettings(current, next)
	if !slices.Equal(omitted, []string{prefix + "[hidden]"}) {
		t.Errorf("omitted %v", omitted)
	}
}
