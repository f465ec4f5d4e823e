package server_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// A controller's registration can be deleted once metadata.version allows it. The deletion survives
// snapshots and restarts, unless the controller still runs.
func TestUnregisterController(t *testing.T) {
	m, voters := newMembers(t), nodeIDs(1, 2, 3)
	c := server.Config{Cluster: voters, OnlyController: true, Settings: config.Sources{
		Flags: []config.Entry{{Name: config.MetadataSnapshotBytes, Value: "1"}}}}
	m.addNodes(c, voters...)
	c.OnlyController = false
	m.addNodes(c, 4)
	m.agree(3, 1, 2, 3, 4)
	broker := m.node[4]
	unregister := func(id kafka.BrokerID, want kafka.ErrorCode) {
		t.Helper()
		r := m.call(broker, &kmsg.UnregisterControllerRequest{ControllerID: int32(id)})
		if got := kafka.ErrorCode(r.(*kmsg.UnregisterControllerResponse).ErrorCode); got != want {
			t.Fatalf("controller %d: got %v, want %v", id, got, want)
		}
	}
	active := broker.Quorum().Leader()
	stopped, running := active%3+1, (active+1)%3+1
	unregister(stopped, kafka.ErrUnsupportedVersion)
	m.upgradeToLatest(broker)
	m.stop(stopped)
	unregister(active, kafka.ErrInvalidRequest)
	unregister(4, kafka.ErrControllerIDNotRegistered)
	unregister(stopped, kafka.None)
	unregister(stopped, kafka.ErrControllerIDNotRegistered)
	unregister(running, kafka.None)
	m.world.RunFor(5 * time.Second)

	m.stop(active, running, 4)
	m.start(active, running, 4)
	m.agree(3, active, running, 4)
	img := broker.ShardMetadata(0)
	if img.Controller(stopped) != nil || img.Controller(running) == nil {
		t.Errorf("registrations: %+v and %+v", img.Controller(stopped), img.Controller(running))
	}
	m.start(stopped)
	if m.agree(3, 1, 2, 3, 4); broker.ShardMetadata(0).Controller(stopped) == nil {
		t.Error("the restarted controller is not registered")
	}
}

// The leader asks a new voter for its features.
func TestVotersRejoinAtTheLatestLevel(t *testing.T) {
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	m.upgradeToLatest(m.node[1])
	m.stop(3)
	for _, onlyController := range []bool{false, true} {
		m.wipe(3)
		if _, err := m.node[3].Reconfigure(
			func(c *server.Config) { c.OnlyController = onlyController }); err != nil {
			t.Fatal(err)
		}
		m.start(3)
		m.world.RunFor(10 * time.Second)
		if m.agree(3, 1, 2, 3); !m.node[3].Quorum().Votes() {
			t.Fatalf("node 3 with a new disk is not a voter (only a controller: %v)", onlyController)
		}
		m.stop(3)
	}
}

// The node registers as a controller before the session of its broker process has expired.
func TestFormerBrokerRegistersAgainOnceItIsFenced(t *testing.T) {
	m := newMembers(t)
	m.add(false, nodeIDs(1, 2, 3), 1, 2, 3)
	m.agree(3, 1, 2, 3)
	n := m.node[m.node[1].Quorum().Leader()%3+1]
	_, err := n.Reconfigure(func(c *server.Config) { c.OnlyController = true })
	suite.NoError(t, err)
	m.stop(n.ID)
	m.start(n.ID)
	m.agree(3, 1, 2, 3)
	features := n.ShardMetadata(0).Controller(n.ID).Features
	if !strings.HasPrefix(features[len(features)-1].Name, "replaces.broker.epoch.") {
		t.Errorf("the registration does not replace the broker's: %v", features)
	}
}

func (m *members) upgradeToLatest(through *server.Node) {
	m.Helper()
	r := m.call(through, &kmsg.UpdateFeaturesRequest{Version: 1, TimeoutMillis: 5000,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{UpgradeType: 1,
			Feature: controller.MetadataVersionFeature, MaxVersionLevel: controller.MetadataVersionLatest}}})
	if code := r.(*kmsg.UpdateFeaturesResponse).ErrorCode; code != 0 {
		m.Fatalf("upgrade metadata.version: %v", kafka.ErrorCode(code))
	}
}
