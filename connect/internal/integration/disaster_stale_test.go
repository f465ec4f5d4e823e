package integration

import (
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/dev/testkit/suite"
)

// The cluster is lost between a worker's last read of the config topic and its next write.
func TestSurvivorWritesNoConnectorToTheEmptyCluster(t *testing.T) {
	s := newDisasterSite(t)
	layout := herder.Layout{Group: workerGroup, OffsetTopic: offsetTopic,
		ConfigTopic: workerGroup + "-configs", StatusTopic: workerGroup + "-status"}
	survivor := herder.OpenStore(s.gateway, layout)
	defer survivor.Close()
	_, _, err := survivor.Put("in", control.Stopped,
		func(map[string]string) (herder.Spec, error) { return herder.Spec{}, nil })
	suite.NoError(t, err)

	err = survivor.Exclusive("in", func(control.Connector) ([]herder.Write, error) {
		s.loseDisk()
		s.worker() // creates the topics again
		offset := gateway.Record{Key: []byte(`["in",{}]`), Value: []byte("{}"),
			Timestamp: s.gateway.Now().UnixMilli()}
		return []herder.Write{{Partition: s.topic(offsetTopic).All()[0], Record: offset}}, nil
	})
	if err == nil || !strings.Contains(err.Error(), "was replaced") {
		t.Fatalf("the write has returned %v", err)
	}
	s.restore()
	s.eventually(func() error { return survivor.SetState("in", control.Paused) })
}
