package apprun

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/sim/apprun/bridge"
)

// A slow response and then a pause keep the output queued until a kill, long after the request.
func TestCausesFollowADelayedOutput(t *testing.T) {
	events := []bridge.Event{
		{At: 9 * time.Second, Kind: bridge.Fault, Who: "app-1", Text: "pause"},
		{At: 14 * time.Second, Kind: bridge.Fault, Who: "app-1", Text: "kill"},
		{At: 15 * time.Second, Kind: bridge.Launch, Who: "app-1"},
		{At: 16 * time.Second, Kind: bridge.Fault, Who: "app-1", Text: "kill"},
	}
	test := &pipelineTest{tracker: &tracker{events: events}}
	in := &input{steps: []*storyStep{{who: "app-1", took: 5 * time.Second}}}
	if diff := cmp.Diff(events[:2], test.causes(in)); diff != "" {
		t.Error(diff)
	}
}
