package controller_test

import (
	"testing"

	"odradek/controller"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (n *node) disableGroupFeatures(t *testing.T) {
	q := &kmsg.UpdateFeaturesRequest{Version: 2,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: controller.ShareVersionFeature, UpgradeType: 2},
			{Feature: controller.StreamsVersionFeature, UpgradeType: 2}}}
	records, _ := controller.UpdateFeatures(n.view, client(), q)
	n.apply(t, records)
}

func (n *node) wantGroupFeatures(t *testing.T, when string, want bool) {
	t.Helper()
	share, streams := n.view.ShareGroupsEnabled(), n.view.StreamsGroupsEnabled()
	if share != want || streams != want {
		t.Errorf("%s: share %v, streams %v; want %v", when, share, streams, want)
	}
}

// startVersion registers node 2 as a broker or node 3 as a controller. Only an upgraded node
// supports share and streams groups.
func (n *node) startVersion(t *testing.T, id int32, upgraded bool) {
	incarnation := controller.RandomUUID(&n.random)
	b := &kmsg.BrokerRegistrationRequest{BrokerID: id, ClusterID: n.view.ClusterID,
		IncarnationID: incarnation, LogDirs: [][16]byte{{2}}}
	c := &kmsg.ControllerRegistrationRequest{ControllerID: id, IncarnationID: incarnation}
	for _, f := range controller.ClusterFeatures() {
		if upgraded || f.Name != "share.version" && f.Name != "streams.version" {
			feature := kmsg.BrokerRegistrationRequestFeature{Name: f.Name, MaxSupportedVersion: f.Max}
			b.Features = append(b.Features, feature)
			c.Features = append(c.Features, kmsg.ControllerRegistrationRequestFeature(feature))
		}
	}
	n.view.Next = n.next
	records, _ := n.view.RegisterRequest(b, false)
	if id == 3 {
		records, _ = controller.RegisterController(n.view, client(), c)
	}
	if len(records) == 0 {
		t.Fatalf("node %d was rejected", id)
	}
	n.apply(t, records)
}

func TestTheLastUpgradedNodeEnablesGroupFeatures(t *testing.T) {
	for first, last := range map[int32]int32{2: 3, 3: 2} {
		n := newOlderCluster(t)
		n.disableGroupFeatures(t)
		n.startVersion(t, first, false)
		n.startVersion(t, last, false)
		n.startVersion(t, first, true)
		n.startVersion(t, last, false)
		n.wantGroupFeatures(t, "with one old node", false)
		n.startVersion(t, last, true)
		n.wantGroupFeatures(t, "after the upgrade", true)

		n.disableGroupFeatures(t)
		n.apply(t, controller.Bootstrap(n.view.Image, 1))
		n.startVersion(t, first, true)
		n.startVersion(t, last, true)
		n.wantGroupFeatures(t, "disabled and restarted", false)
	}
}

func TestGroupFeaturesOfAStandaloneNode(t *testing.T) {
	old := &record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 9}
	for name, history := range map[string][]record.Record{
		"upgraded":            {old},
		"disabled":            nil,
		"from Kafka":          {old, &record.RegisterControllerRecord{ControllerID: 1}},
		"from an older Kafka": {old, &record.FeatureLevelRecord{Name: "metadata.version", Level: 25}},
	} {
		n := newNode(t)
		n.disableGroupFeatures(t)
		n.apply(t, history)
		n.apply(t, controller.Bootstrap(n.view.Image, 1))
		n.apply(t, controller.RegisterBroker(n.view,
			controller.Registration{BrokerID: 1, LogDir: record.UUID{1}}, n.next, &n.random))
		n.wantGroupFeatures(t, name, name == "upgraded")
	}
}
