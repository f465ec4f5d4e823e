package controller_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/remote"
)

func TestRestoredCredentialKeepsItsKeys(t *testing.T) {
	n := newNode(t)
	for size, want := range map[int]kafka.ErrorCode{32: kafka.None,
		0: kafka.ErrUnacceptableCredential, 64: kafka.ErrUnacceptableCredential} {
		stored, server := bytes.Repeat([]byte{1}, size), bytes.Repeat([]byte{2}, size)
		u := kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: "ann", Mechanism: 1,
			Iterations: 4096, Salt: []byte("salt"), SaltedPassword: []byte("random")}
		remote.WriteStoredKeys(&u, stored, server)
		records, response := controller.AlterCredentials(n.view, client(),
			&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: append(
				[]kmsg.AlterUserSCRAMCredentialsRequestUpsertion(nil), u)})
		if got := kafka.ErrorCode(response.Results[0].ErrorCode); got != want {
			t.Fatalf("keys of %d bytes: %v", size, got)
		}
		if want == kafka.None {
			c := records[0].(*record.UserScramCredentialRecord)
			if !bytes.Equal(c.StoredKey, stored) || !bytes.Equal(c.ServerKey, server) {
				t.Errorf("stored %+v", c)
			}
		}
	}
}

func TestDescribeClusterReturnsWitnessesOnRequest(t *testing.T) {
	n := newNode(t)
	n.apply(t, []record.Record{&record.TopicRecord{Name: "orders", TopicID: kafka.TopicID{7}},
		&record.PartitionRecord{TopicID: kafka.TopicID{7}, Replicas: []kafka.BrokerID{1},
			ISR: []kafka.BrokerID{1}, Leader: 1, Directories: []record.UUID{{1}}}})
	request := kmsg.NewPtrDescribeClusterRequest()
	if controller.DescribeCluster(n.view, client(), request).UnknownTags.Len() > 0 {
		t.Error("an ordinary request got a tagged field")
	}
	remote.WriteWitnesses(&request.UnknownTags, []remote.ID{{7}, {8}})
	got, _ := remote.ReadWitnesses(&controller.DescribeCluster(n.view, client(), request).UnknownTags)
	if want := []remote.ID{{1}, {7}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want the log directory and the topic", got)
	}
}
