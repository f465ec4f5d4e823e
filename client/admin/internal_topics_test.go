package admin

import "testing"

func TestInternalTopic(t *testing.T) {
	for name, want := range map[string]bool{
		"__consumer_offsets": true, "__cluster_metadata": true, "count-streams-manifest": true,
		"odradek-connect-configs": true, "odradek-connect-run-offsets-orders": true,
		"__mine": false, "_schemas": true, "order-status": false, "count-words-changelog": false,
		"odradek-connect-offsets-backup": false, "east.__consumer_offsets": false,
	} {
		if got := InternalTopic(name); (got != "") != want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
