package broker

import "testing"

func TestClientNames(t *testing.T) {
	for name, want := range map[string]bool{"apache-kafka-java": true, "4.3.0": true, "x": true,
		"": false, "-x": false, "x.": false, "a b": false, "é": false} {
		if isClientName(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
