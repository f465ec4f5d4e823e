package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
)

func TestOnlyAThrottleWithOneRateMayBeTemporary(t *testing.T) {
	rate := func(broker, name string) ThrottleKey {
		return ThrottleKey{kmsg.ConfigResourceTypeBroker, broker, name}
	}
	leader := rate("", config.LeaderThrottledRate)
	follower := rate("", config.FollowerThrottledRate)
	ofBroker := rate("2", config.FollowerThrottledRate)
	for name, test := range map[string]struct {
		rates ThrottleValues
		want  bool
	}{
		"one rate":          {ThrottleValues{leader: "5", follower: "5", ofBroker: "5"}, true},
		"hidden rates":      {ThrottleValues{leader: "", follower: ""}, true},
		"a broker's rate":   {ThrottleValues{leader: "5", follower: "5", ofBroker: "7"}, false},
		"only for leaders":  {ThrottleValues{leader: "5"}, false},
		"two default rates": {ThrottleValues{leader: "5", follower: "7"}, false},
	} {
		topic := ThrottleKey{kmsg.ConfigResourceTypeTopic, "a", config.FollowerThrottledReplicas}
		test.rates[topic] = "*"
		throttle := Throttle{Brokers: []string{""}, Topics: []string{"a"}, Values: test.rates}
		if got := throttle.MayBeTemporary(); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
