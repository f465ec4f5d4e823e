package engine_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/streams/internal/topics"
)

func TestConfigAlteredWhileRunning(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var s steppedEngine
	s.start(f, wordCount())
	f.write(1)
	s.process(2)
	f.succeed(f.admin.AlterTopicConfigs(f.Context(),
		[]kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}, changelogTopic))
	f.await("the error about the policy", func() bool {
		s.skew += time.Minute
		return errors.Is(s.engine.Step(), topics.ErrConfig)
	})
}
