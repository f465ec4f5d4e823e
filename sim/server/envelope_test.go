package server_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/client"
	"odradek/sim/server"
)

// Principals as Kafka encodes them.
const (
	alice        = "\x00\x00\x05User\x06alice\x00\x00"
	aliceByToken = "\x00\x00\x05User\x06alice\x01\x00"
)

// clientHost is the address 10.0.0.7 in an Envelope.
const clientHost = "\x0a\x00\x00\x07"

// envelope forwards a flexible-version request in an Envelope, as an Apache Kafka broker does. It
// returns the Envelope's error code or, if that is NONE, the inner response's error code.
func (r *rig) envelope(to *server.Node, principal, host string, q kmsg.Request) kafka.ErrorCode {
	r.t.Helper()
	var response kmsg.Response
	r.run(time.Minute, func(t *task.Task, w *env.World, _ *client.Client) {
		conn, err := r.dial(t, w, to.PeersAddress())
		if err != nil {
			return
		}
		defer conn.Close()
		conn.Call(t, &kmsg.ApiVersionsRequest{Version: 4, ClientSoftwareName: "apache-kafka-java",
			ClientSoftwareVersion: "1"})
		_, response = conn.Call(t, &kmsg.EnvelopeRequest{
			RequestData:      kmsg.NewRequestFormatter().AppendRequest(nil, q, 0)[4:],
			RequestPrincipal: []byte(principal), ClientHostAddress: []byte(host)})
	})
	outer, ok := response.(*kmsg.EnvelopeResponse)
	if !ok {
		r.t.Fatal("no response to the Envelope")
	} else if outer.ErrorCode != 0 {
		return kafka.ErrorCode(outer.ErrorCode)
	}
	inner := q.ResponseKind()
	if err := inner.ReadFrom(outer.ResponseData[5:]); err != nil {
		r.t.Fatal(err)
	}
	return kafka.ErrorCode(reflect.ValueOf(inner).Elem().FieldByName("ErrorCode").Int())
}

func TestTheControllerAuthorizesForwardedRequests(t *testing.T) {
	s := newAdminScript(t,
		config.Entry{Name: config.AuthorizerClass, Value: config.StandardAuthorizer},
		config.Entry{Name: "super.users", Value: "User:ANONYMOUS"})
	active, other, _ := s.roles()
	for _, host := range []string{"10.0.0.7", "1:0:0:0:0:0:0:1"} {
		s.call(active, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeCluster, ResourceName: "kafka-cluster", Host: host,
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: "User:alice",
			Operation: kmsg.ACLOperationAlter, PermissionType: kmsg.ACLPermissionTypeAllow}}})
	}
	const allowed, denied = clientHost, "\x0a\x00\x00\x08"
	const unauthorized = kafka.ErrClusterAuthorizationFailed
	describe, list := &kmsg.DescribeQuorumRequest{}, &kmsg.ListPartitionReassignmentsRequest{}
	add := &kmsg.AddRaftVoterRequest{VoterDirectoryID: [16]byte{1}}
	remove := &kmsg.RemoveRaftVoterRequest{VoterDirectoryID: [16]byte{1}}
	for _, test := range []struct {
		principal, host string
		request         kmsg.Request
		want            kafka.ErrorCode
	}{
		{alice, allowed, describe, kafka.None},
		{alice, denied, describe, unauthorized},
		{alice, allowed, list, kafka.None},
		{alice, denied, list, unauthorized},
		// authorized, but a static quorum cannot add voters
		{alice, allowed, add, kafka.ErrUnsupportedVersion},
		{alice, denied, add, unauthorized},
		{alice, allowed, remove, kafka.ErrUnsupportedVersion},
		{alice, denied, remove, unauthorized},
		{alice, string([]byte{1: 1, 15: 1}), list, kafka.None},
		{alice, "10.0.0.7", list, kafka.ErrInvalidRequest}, // text instead of bytes
		{aliceByToken, allowed, &kmsg.CreateDelegationTokenRequest{Version: 3},
			kafka.ErrDelegationTokenRequestNotAllowed},
	} {
		got := s.envelope(active, test.principal, test.host, test.request)
		if got != test.want {
			t.Errorf("%T from %q: %v, want %v", test.request, test.host, got, test.want)
		}
	}
	if got := s.envelope(other, alice, allowed, describe); got != kafka.ErrNotController {
		t.Errorf("DescribeQuorum at a follower: %v", got)
	}
}
