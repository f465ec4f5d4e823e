package record_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

func brokers() *rapid.Generator[[]kafka.BrokerID] {
	return rapid.SliceOfN(rapid.Map(rapid.Int32(), func(n int32) kafka.BrokerID {
		return kafka.BrokerID(n)
	}), 0, 4)
}

// optional generates a list of brokers, or nil for unchanged.
func optional() *rapid.Generator[[]kafka.BrokerID] {
	return rapid.Custom(func(t *rapid.T) []kafka.BrokerID {
		if rapid.Bool().Draw(t, "nil") {
			return nil
		}
		return append([]kafka.BrokerID{}, brokers().Draw(t, "ids")...)
	})
}

func uuids() *rapid.Generator[[]record.UUID] {
	return rapid.SliceOfN(rapid.Map(rapid.Byte(), func(n byte) record.UUID {
		return record.UUID{3: n}
	}), 0, 3)
}

func text() *rapid.Generator[string] {
	return rapid.OneOf(rapid.StringN(0, 20, 60), rapid.Just(strings.Repeat("x", 200)))
}

func pointer() *rapid.Generator[*string] { return rapid.Ptr(text(), true) }

func change() *rapid.Generator[record.Change] {
	return rapid.SampledFrom([]record.Change{record.Clear, record.Unchanged, record.Set})
}

func topicID(t *rapid.T) kafka.TopicID {
	var id kafka.TopicID
	binary.BigEndian.PutUint64(id[:], rapid.Uint64().Draw(t, "id"))
	return id
}

// drawRecord generates a record of any type with arbitrary contents.
func drawRecord(t *rapid.T) record.Record {
	epoch := kafka.BrokerEpoch(rapid.Int64().Draw(t, "epoch"))
	id := kafka.BrokerID(rapid.Int32().Draw(t, "broker"))
	switch rapid.IntRange(0, 18).Draw(t, "kind") {
	case 0:
		return &record.TopicRecord{Name: text().Draw(t, "name"), TopicID: topicID(t)}
	case 1:
		return &record.RemoveTopicRecord{TopicID: topicID(t)}
	case 2:
		return drawPartition(t)
	case 3:
		return drawPartitionChange(t)
	case 4:
		return &record.ClearELRRecord{TopicName: text().Draw(t, "name")}
	case 5:
		return drawBroker(t, id, epoch)
	case 6:
		return &record.UnregisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch}
	case 7:
		return &record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch,
			Fenced: change().Draw(t, "fenced"), InControlledShutdown: change().Draw(t, "shutdown"),
			LogDirs: uuids().Draw(t, "dirs"), CordonedLogDirs: uuids().Draw(t, "cordoned")}
	case 8:
		return &record.FenceBrokerRecord{BrokerID: id, BrokerEpoch: epoch}
	case 9:
		return &record.UnfenceBrokerRecord{BrokerID: id, BrokerEpoch: epoch}
	case 10:
		return &record.RegisterControllerRecord{ControllerID: id,
			IncarnationID: record.UUID(topicID(t)), Endpoints: []record.Endpoint{{Name: "C",
				Host: text().Draw(t, "host"), Port: rapid.Uint16().Draw(t, "port"), Protocol: 2}}}
	case 11:
		return &record.FeatureLevelRecord{Name: text().Draw(t, "name"),
			Level: rapid.Int16().Draw(t, "level")}
	case 12:
		return &record.ConfigRecord{ResourceType: record.ResourceType(rapid.Int8().Draw(t, "type")),
			ResourceName: text().Draw(t, "resource"), Name: text().Draw(t, "name"),
			Value: pointer().Draw(t, "value")}
	case 13:
		return &record.ProducerIDsRecord{BrokerID: id, BrokerEpoch: epoch,
			NextProducerID: kafka.ProducerID(rapid.Int64().Draw(t, "next"))}
	case 14:
		return &record.BeginTransactionRecord{Name: pointer().Draw(t, "name")}
	case 15:
		return &record.AbortTransactionRecord{Reason: pointer().Draw(t, "reason")}
	case 16:
		return &record.ZkMigrationStateRecord{State: rapid.Int8().Draw(t, "state")}
	case 17:
		return drawAccess(t)
	}
	return rapid.SampledFrom([]record.Record{&record.NoOpRecord{},
		&record.EndTransactionRecord{}}).Draw(t, "record")
}

// drawAccess generates an ACL, credential, token or quota record.
func drawAccess(t *rapid.T) record.Record {
	number, name := rapid.Int8().Draw(t, "number"), text().Draw(t, "name")
	time := kafka.Timestamp(rapid.Int64().Draw(t, "time"))
	key := []byte(text().Draw(t, "key"))
	return rapid.SampledFrom([]record.Record{
		&record.AccessControlEntryRecord{ID: record.UUID(topicID(t)), ResourceType: number,
			ResourceName: name, PatternType: number, Principal: name, Host: name, Operation: number,
			PermissionType: number},
		&record.RemoveAccessControlEntryRecord{ID: record.UUID(topicID(t))},
		&record.UserScramCredentialRecord{Name: name, Mechanism: number, Salt: key, StoredKey: key,
			ServerKey: key, Iterations: rapid.Int32().Draw(t, "iterations")},
		&record.RemoveUserScramCredentialRecord{Name: name, Mechanism: number},
		&record.DelegationTokenRecord{Owner: name, Requester: name, Renewers: []string{name, "x"},
			IssueTimestamp: time, MaxTimestamp: time, ExpirationTimestamp: time, TokenID: name},
		&record.RemoveDelegationTokenRecord{TokenID: name},
		&record.ClientQuotaRecord{Entity: []record.QuotaEntity{{Type: "user",
			Name: pointer().Draw(t, "user")}}, Name: name, Value: int64(time), Remove: number > 0},
	}).Draw(t, "access")
}

func drawPartition(t *rapid.T) record.Record {
	return &record.PartitionRecord{PartitionID: kafka.Partition(rapid.Int32().Draw(t, "p")),
		TopicID: topicID(t), Replicas: brokers().Draw(t, "replicas"), ISR: brokers().Draw(t, "isr"),
		RemovingReplicas: brokers().Draw(t, "removing"), AddingReplicas: brokers().Draw(t, "adding"),
		Leader:         kafka.BrokerID(rapid.Int32().Draw(t, "leader")),
		RecoveryState:  record.LeaderRecoveryState(rapid.Int8Range(0, 1).Draw(t, "recovery")),
		LeaderEpoch:    kafka.LeaderEpoch(rapid.Int32().Draw(t, "leader epoch")),
		PartitionEpoch: kafka.PartitionEpoch(rapid.Int32().Draw(t, "partition epoch")),
		Directories:    uuids().Draw(t, "directories"), ELR: optional().Draw(t, "elr"),
		LastKnownELR: optional().Draw(t, "last")}
}

func drawPartitionChange(t *rapid.T) record.Record {
	r := record.NewPartitionChange(topicID(t), kafka.Partition(rapid.Int32().Draw(t, "p")))
	r.ISR, r.Replicas = optional().Draw(t, "isr"), optional().Draw(t, "replicas")
	r.RemovingReplicas = optional().Draw(t, "removing")
	r.AddingReplicas = optional().Draw(t, "adding")
	r.Leader = kafka.BrokerID(rapid.Int32().Draw(t, "leader"))
	r.RecoveryState = record.LeaderRecoveryState(rapid.Int8Range(-1, 1).Draw(t, "recovery"))
	r.ELR, r.LastKnownELR = optional().Draw(t, "elr"), optional().Draw(t, "last")
	if rapid.Bool().Draw(t, "directories") {
		r.Directories = append([]record.UUID{}, uuids().Draw(t, "dirs")...)
	}
	return r
}

func drawBroker(t *rapid.T, id kafka.BrokerID, epoch kafka.BrokerEpoch) record.Record {
	return &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch,
		IncarnationID: record.UUID(topicID(t)), Rack: pointer().Draw(t, "rack"),
		Endpoints: []record.Endpoint{{Name: text().Draw(t, "name"), Host: "h", Port: 65535}},
		Features:  []record.Feature{{Name: "metadata.version", Min: 7, Max: 30}},
		Fenced:    rapid.Bool().Draw(t, "fenced"), IsMigratingZkBroker: rapid.Bool().Draw(t, "zk"),
		InControlledShutdown: rapid.Bool().Draw(t, "shutdown"), LogDirs: uuids().Draw(t, "dirs"),
		CordonedLogDirs: uuids().Draw(t, "cordoned")}
}

// sameBytes compares records by their encoding, in which a non-nullable empty list equals nil.
func sameBytes(t *rapid.T, a, b record.Record) {
	if diff := cmp.Diff(record.Append(nil, a), record.Append(nil, b)); diff != "" {
		t.Fatalf("%#v\n%#v\n%s", a, b, diff)
	}
}

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entry := drawRecord(t)
		written := record.Append([]byte("before"), entry)
		read, err := record.Parse(written[len("before"):])
		if err != nil {
			t.Fatal(err)
		}
		if read.Key() != entry.Key() || read.Version() != entry.Version() {
			t.Fatalf("%s v%d became %s v%d", entry.Key(), entry.Version(), read.Key(), read.Version())
		}
		sameBytes(t, entry, read)
	})
}

// Parsing a truncated or corrupt record returns a record or an error, and never panics.
func TestCorruptBytesAreRejectedOrParsed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		written := record.Append(nil, drawRecord(t))
		cut := written[:rapid.IntRange(0, len(written)-1).Draw(t, "cut")]
		if read, err := record.Parse(cut); err == nil {
			t.Fatalf("%d of %d bytes are a %s", len(cut), len(written), read.Key())
		}
		for range rapid.IntRange(1, 3).Draw(t, "changes") {
			at := rapid.IntRange(0, len(written)-1).Draw(t, "at")
			written[at] = rapid.Byte().Draw(t, "byte")
		}
		if read, err := record.Parse(written); err == nil {
			if again, err := record.Parse(record.Append(nil, read)); err != nil {
				t.Fatalf("%v: %#v", err, again)
			}
		} else if !errors.Is(err, record.ErrMalformed) && !errors.Is(err, record.ErrUnknownRecord) {
			t.Fatal(err)
		}
	})
}

func FuzzParse(f *testing.F) {
	f.Add([]byte{1, 20, 0, 0})
	f.Add([]byte{1, 3, 2, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, value []byte) {
		if entry, err := record.Parse(value); err == nil {
			record.Append(nil, entry)
		}
		if control, err := record.ParseControl([]byte{0, 0, 0, 6}, value); err == nil {
			record.AppendControl(nil, control)
		}
	})
}

func TestBadRecords(t *testing.T) {
	partition := record.Append(nil, &record.PartitionRecord{Replicas: []kafka.BrokerID{1}})
	huge := append([]byte{}, partition[:3+4+16]...)
	huge = append(huge, 0xff, 0xff, 0xff, 0xff, 0x0f)
	malformed, unknown := record.ErrMalformed, record.ErrUnknownRecord
	zeros := make([]byte, 17)
	for name, c := range map[string]struct {
		value []byte
		want  error
	}{
		"nothing":              {nil, malformed},
		"another frame":        {[]byte{0, 20, 0, 0}, malformed},
		"an unknown key":       {[]byte{1, 99, 0, 0}, unknown},
		"a huge key":           {[]byte{1, 0xff, 0xff, 0xff, 0xff, 0x0f, 0, 0}, unknown},
		"a key beyond 32 bits": {[]byte{1, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 0, 0}, malformed},
		"a newer version":      {[]byte{1, 20, 1, 0}, unknown},
		"trailing bytes":       {[]byte{1, 20, 0, 0, 0}, malformed},
		"a null name":          {append([]byte{1, 2, 0, 0}, zeros...), malformed},
		"4 G of replicas":      {huge, malformed},
		"tags out of order":    {[]byte{1, 20, 0, 2, 5, 0, 4, 0}, malformed},
		"4 G of tags":          {[]byte{1, 20, 0, 0xff, 0xff, 0xff, 0xff, 0x0f}, malformed},
	} {
		if _, err := record.Parse(c.value); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if entry, err := record.Parse([]byte{1, 20, 0, 1, 9, 2, 1, 2}); err != nil {
		t.Errorf("an unknown tag is skipped: %v %v", entry, err)
	}
}

func TestControlRecords(t *testing.T) {
	voter := record.Voter{ID: 3, DirectoryID: record.UUID{1}}
	for _, control := range []record.Control{
		&record.LeaderChange{LeaderID: 3, Voters: []record.Voter{voter}},
		&record.LeaderChange{LeaderID: 3, Voters: []record.Voter{{ID: 3}}},
		&record.SnapshotHeader{LastContainedLogTimestamp: 5},
		&record.SnapshotFooter{},
		&record.KRaftVersion{Level: 1},
		&record.Voters{Voters: []record.VoterNode{{Voter: voter, KRaftMax: 1,
			Endpoints: []record.Endpoint{{Name: "C", Host: "h", Port: 9093}}}}},
	} {
		key, value := record.AppendControlKey(nil, control), record.AppendControl(nil, control)
		read, err := record.ParseControl(key, value)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(value, record.AppendControl(nil, read)); diff != "" {
			t.Error(diff)
		}
		for cut := range value {
			if _, err := record.ParseControl(key, value[:cut]); err == nil {
				t.Errorf("%T: %d of %d bytes are enough", control, cut, len(value))
			}
		}
		value[1] = 9
		if _, err := record.ParseControl(key, value); !errors.Is(err, record.ErrUnknownRecord) {
			t.Errorf("%T of version 9: %v", control, err)
		}
	}
	for _, key := range [][]byte{nil, {0, 0, 0}, {0, 0, 0, 1}, {0, 0, 0, 99}} {
		if _, err := record.ParseControl(key, []byte{0, 0, 0}); err == nil {
			t.Errorf("key %x was taken", key)
		}
	}
}
