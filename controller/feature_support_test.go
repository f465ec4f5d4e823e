package controller_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newOlderCluster returns node 1 of the voters 1 to 3, with transaction.version at level 1.
func newOlderCluster(t *testing.T) *node {
	n := newNode(t, config.Entry{Name: config.QuorumVoters, Value: "1@a:9093,2@b:9093,3@c:9093"},
		config.Entry{Name: config.Listeners, Value: "PLAINTEXT://a:9092,CONTROLLER://a:9093"},
		config.Entry{Name: "controller.listener.names", Value: "CONTROLLER"})
	n.apply(t, []record.Record{
		&record.FeatureLevelRecord{Name: controller.TransactionVersionFeature, Level: 1}})
	return n
}

// registerController registers a controller incarnation that supports transaction.version up to
// upTo, and returns the number of records written.
func (n *node) registerController(t *testing.T, id int32, incarnation byte, upTo int16) int {
	q := kmsg.NewPtrControllerRegistrationRequest()
	q.ControllerID, q.IncarnationID = id, [16]byte{incarnation}
	q.Features = []kmsg.ControllerRegistrationRequestFeature{
		{Name: controller.TransactionVersionFeature, MaxSupportedVersion: upTo}}
	records, response := controller.RegisterController(n.view, client(), q)
	if response.ErrorCode != 0 {
		t.Fatalf("controller %d is refused with %d", id, response.ErrorCode)
	}
	n.apply(t, records)
	return len(records)
}

// wantUpgrade checks the error for raising transaction.version to 2; "" means success.
func (n *node) wantUpgrade(t *testing.T, wantErr string) {
	t.Helper()
	q := kmsg.NewPtrUpdateFeaturesRequest()
	q.Version, q.FeatureUpdates = 2, []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: controller.TransactionVersionFeature, MaxVersionLevel: 2, UpgradeType: 1}}
	records, response := controller.UpdateFeatures(n.view, client(), q)
	got := ""
	if response.ErrorCode != 0 {
		got = *response.ErrorMessage
	}
	if !strings.HasSuffix(got, wantErr) || (len(records) == 1) != (wantErr == "") {
		t.Errorf("%d records and %q, want %q", len(records), got, wantErr)
	}
}

func TestFeatureUpgradeNeedsEveryVoter(t *testing.T) {
	n := newOlderCluster(t)
	n.registerController(t, 9, 1, 0) // ignored: node 9 is not a voter
	n.registerController(t, 1, 1, 0) // ignored: node 1's broker registration counts instead
	n.wantUpgrade(t, "")
	n.registerController(t, 2, 1, 0)
	n.wantUpgrade(t, "Controller 2 does not support this feature.")
	n.registerController(t, 2, 2, 1)
	n.wantUpgrade(t, "Controller 2 only supports versions 0-1")
	n.registerController(t, 2, 3, 2)
	n.wantUpgrade(t, "")
}

func TestFeatureUpgradeNeedsEveryBroker(t *testing.T) {
	n := newOlderCluster(t)
	n.apply(t, []record.Record{&record.RegisterBrokerRecord{BrokerID: 4, BrokerEpoch: 70,
		Features: []record.Feature{{Name: controller.TransactionVersionFeature, Max: 1}}}})
	n.wantUpgrade(t, "Broker 4 only supports versions 0-1")
	n.apply(t, []record.Record{&record.UnregisterBrokerRecord{BrokerID: 4, BrokerEpoch: 70}})
	n.wantUpgrade(t, "")
}

// A controller can register without support for the cluster's levels.
func TestAControllerWithoutTheClustersLevels(t *testing.T) {
	n := newOlderCluster(t)
	n.apply(t, []record.Record{
		&record.FeatureLevelRecord{Name: controller.MetadataVersionFeature, Level: 33}})
	q, all := &kmsg.UnregisterControllerRequest{ControllerID: 9}, controller.Decisions()
	i := slices.IndexFunc(all, func(d controller.Decision) bool { return d.Key == q.Key() })
	for upTo, want := range map[int16]kafka.ErrorCode{30: kafka.ErrUnsupportedVersion, 33: 0} {
		n.apply(t, []record.Record{controllerUpTo(2, upTo), controllerUpTo(9, upTo)}) // 2 is a voter
		records, response := all[i].Decide(n.view, client(), q)
		got := kafka.ErrorCode(response.(*kmsg.UnregisterControllerResponse).ErrorCode)
		if got != want || (records == nil) != (want != kafka.None) {
			t.Errorf("with a voter up to %d: %v and %d records, want %v", upTo, got, len(records), want)
		}
	}
}

// featuresUpTo returns the levels of Apache Kafka 4.3 for 30, and those of this version for 33.
func featuresUpTo(metadataVersion int16) []record.Feature {
	features := append(controller.ClusterFeatures(),
		record.Feature{Name: controller.ControllerFeature, Max: 1})
	for i, f := range features {
		if f.Name == controller.ShareVersionFeature && metadataVersion == 30 {
			f.Max = 1
		}
		features[i].Max = min(f.Max, metadataVersion)
	}
	return features
}

func controllerUpTo(id kafka.BrokerID, metadataVersion int16) record.Record {
	return &record.RegisterControllerRecord{ControllerID: id, Features: featuresUpTo(metadataVersion)}
}

func brokerUpTo(id kafka.BrokerID, metadataVersion int16, fenced bool) record.Record {
	return &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 70, Fenced: fenced,
		Features: featuresUpTo(metadataVersion)}
}

func TestNewVoterAtOptInLevels(t *testing.T) {
	for feature, level := range map[string]int16{controller.MetadataVersionFeature: 33,
		controller.ShareVersionFeature: 2} {
		n := newOlderCluster(t)
		n.apply(t, []record.Record{&record.FeatureLevelRecord{Name: feature, Level: level}})
		for upTo, want := range map[int16]kafka.ErrorCode{30: kafka.ErrInvalidRequest, 33: kafka.None} {
			code, err := n.view.CheckNewVoter(9, featuresUpTo(upTo))
			if code != want || (err == nil) != (code == kafka.None) {
				t.Errorf("up to %d at %s=%d: %v (%v), want %v", upTo, feature, level, code, err, want)
			}
		}
	}
}

func TestFeatureUpgradeNeedsAVoterThatWasABroker(t *testing.T) {
	n := newOlderCluster(t)
	n.apply(t, []record.Record{brokerUpTo(2, 33, true)})
	n.registerController(t, 2, 1, 1)
	n.wantUpgrade(t, "Controller 2 only supports versions 0-1")
}

func TestFeatureUpgradeIgnoresAReplacedBrokerRegistration(t *testing.T) {
	n := newOlderCluster(t)
	n.apply(t, []record.Record{&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 70}})
	n.registerController(t, 2, 1, 2)
	n.wantUpgrade(t, "Broker 2 does not support this feature.")
	n.apply(t, n.view.Fence(2))
	n.registerController(t, 2, 1, 2)
	n.wantUpgrade(t, "")
}

func TestRetriedControllerRegistrationIsIdempotent(t *testing.T) {
	n := newOlderCluster(t)
	first, again := n.registerController(t, 2, 1, 2), n.registerController(t, 2, 1, 2)
	if first != 1 || again != 0 {
		t.Errorf("%d records, and then %d", first, again)
	}
}
