package janitor

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/sim/simobjects"
)

func (s *site) backup(generation int64) (b remote.Backup) {
	s.decode(remote.BackupKey(generation), &b)
	return b
}

func TestBackupHasTheOtherMetadata(t *testing.T) {
	n := newSite(t).newCluster()
	plain, user := n.create("plain", false), "alice"
	mirror := n.create(kafka.ConsumerOffsetsTopic, false)
	n.commit(set(record.GroupResource, "g", "consumer.session.timeout.ms", "50000"),
		set(record.ClientMetricsResource, "all", "interval.ms", "1000"),
		set(record.BrokerResource, "", "log.retention.ms", "5"),
		set(record.BrokerResource, "1", "log.retention.ms", "6"),
		set(record.BrokerResource, "", ancestry.LossSetting(kafka.TopicPartition{Topic: plain}), "AQ"),
		&record.ProducerIDsRecord{NextProducerID: 3000},
		&record.ClientQuotaRecord{Entity: []record.QuotaEntity{{Type: "user", Name: &user}},
			Name: "producer_byte_rate", Value: int64(math.Float64bits(1.5))},
		&record.AccessControlEntryRecord{ID: record.UUID(n.newID()), ResourceType: 2, ResourceName: "p",
			PatternType: 4, Principal: "User:alice", Host: "*", Operation: 5, PermissionType: 3})
	events := n.filled("events")
	want := remote.Backup{ClusterID: "same", Metadata: positionOf(n.image, 1), NextProducerID: 3000,
		Tiered: []remote.TieredTopic{{ID: remote.ID(events), Name: "events"}}, Mirror: remote.ID(mirror),
		Topics: []remote.BackupTopic{{ID: remote.ID(plain), Name: "plain", Partitions: 1,
			ReplicationFactor: 1, Configs: map[string]string{config.RemoteStorageEnable: "false"}}},
		Configs: []remote.Config{{ResourceType: 4, Name: "log.retention.ms", Value: "5"},
			{ResourceType: 16, Resource: "all", Name: "interval.ms", Value: "1000"},
			{ResourceType: 32, Resource: "g", Name: "consumer.session.timeout.ms", Value: "50000"}},
		ACLs: []remote.ACL{{ResourceType: 2, Resource: "p", PatternType: 4, Principal: "User:alice",
			Host: "*", Operation: 5, Permission: 3}},
		Quotas: []remote.Quota{{Entity: []remote.QuotaEntity{{Type: "user", Name: &user}},
			Name: "producer_byte_rate", Bits: math.Float64bits(1.5)}}}
	if diff := cmp.Diff(want, n.backup(1)); diff != "" {
		t.Fatal(diff)
	}
	other := n.newCluster()
	other.claim(other.create("other", true))
	other.run(time.Minute)
	if n.backup(2).ClusterID == "" || !cmp.Equal(want, n.backup(1)) {
		t.Error("the new owner has no backup of its own")
	}
}

func TestBackupIsUploadedOnChangeAndRarely(t *testing.T) {
	n := newSite(t).newCluster()
	n.create("events", true)
	n.run(3 * censusPauseMax) // no leader stores a manifest
	n.commit(&record.ProducerIDsRecord{NextProducerID: 1})
	n.run(time.Second)
	before := n.writes()
	for i := range kafka.ProducerID(100) {
		n.commit(&record.ProducerIDsRecord{NextProducerID: 1000 * (i + 1)})
		n.run(time.Second)
	}
	n.run(time.Minute)
	n.commit(set(record.BrokerResource, "1", "log.roll.ms", "6"))
	n.run(time.Minute)
	if got := n.backup(1).NextProducerID; got != 100_000 || n.writes()-before != 4 {
		t.Errorf("producer ID %d after %d writes", got, n.writes()-before)
	}
	n.expectIdle()
}

func TestBackupListsOnlyTopicsWithADirectory(t *testing.T) {
	n := newSite(t).newCluster()
	expect := func(want ...kafka.TopicID) {
		t.Helper()
		n.run(2 * time.Minute)
		got := n.backup(1).Tiered
		if len(got) != len(want) || slices.ContainsFunc(got,
			func(one remote.TieredTopic) bool { return !slices.Contains(want, kafka.TopicID(one.ID)) }) {
			t.Fatalf("the backup lists %v, want %v", got, want)
		}
	}
	first, second := n.filled("first"), n.newID()
	n.decide = func(node string, q simobjects.Request) simobjects.Fate {
		fate := promptly(node, q)
		if q.Key == topicKey(second) {
			fate.Err = env.ErrDenied
		}
		return fate
	}
	n.createWithID("second", second, true)
	expect(first)
	n.decide = promptly
	n.run(10 * time.Minute)
	expect(first, second)
	n.commit(n.deleteTopic(first)...)
	expect(second)
	n = n.restart(n.deleteTopic(second)...) // which leaves no tiered topic
	expect()
}

func TestSecretsNeverReachTheBucket(t *testing.T) {
	const secret = "correct-horse-battery-staple"
	for _, key := range []string{"", secret + "-key"} {
		n := newSite(t).newCluster(config.Entry{Name: config.RemoteEncryptionKey, Value: key})
		n.commit(&record.UserScramCredentialRecord{Name: secret, Mechanism: 1, Iterations: 4096,
			Salt: []byte(secret + "1"), StoredKey: []byte(secret + "2"), ServerKey: []byte(secret + "3")},
			set(record.BrokerResource, "", "listener.name.a.ssl.key.password", secret),
			set(record.BrokerResource, "", "plugin.token", secret),
			set(record.BrokerResource, "1", "ssl.key.password", secret))
		n.filled("events")
		first := n.backup(1)
		n.commit(set(record.BrokerResource, "", "plugin.token", secret+"4"))
		n.run(time.Minute)
		for _, form := range []string{secret, hex.EncodeToString([]byte(secret)),
			base64.StdEncoding.EncodeToString([]byte(secret[:27]))} {
			n.expectLogged(form, 0)
			for _, c := range n.changes {
				if bytes.Contains(c.New, []byte(form)) {
					t.Fatalf("%s has a secret: %s", c.Key, c.New)
				}
			}
		}
		b := n.backup(1)
		if key == "" {
			if b.Sealed != nil || b.OmittedCredentials != 1 || b.OmittedConfigs != 2 {
				t.Errorf("backup without a key: %+v", b)
			}
			n.expectLogged(config.RemoteEncryptionKey, 1)
			continue
		}
		if bytes.Contains(b.Sealed.Ciphertext, []byte(secret)) ||
			bytes.Equal(b.Sealed.Nonce, first.Sealed.Nonce) {
			t.Error("the secrets are not encrypted with a new nonce")
		}
		if got, err := b.Sealed.Open(key); err != nil || len(got.Configs) != 2 ||
			string(got.Credentials[0].ServerKey) != secret+"3" {
			t.Errorf("opened %+v, %v", got, err)
		}
		_, wrong := b.Sealed.Open("wrong")
		b.Sealed.Ciphertext[0] ^= 1
		if _, altered := b.Sealed.Open(key); !errors.Is(wrong, remote.ErrWrongKey) || altered == nil {
			t.Errorf("wrong key: %v; altered: %v", wrong, altered)
		}
	}
}
