package main

import (
	"io"
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// The quorum is dynamic, so no setting lists its voters.
func TestCommandsWithoutAQuorum(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first := startTestBroker(t, withControllers(t)...)
	settings := append(withControllers(t), "--join", first.address)
	second := startTestBroker(t, settings...)
	third := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	first.eventually(t, "odradek cluster wait --healthy --nodes 3 --timeout 1m", "3 voters")
	url := startCommand(t, "console", "--listen", "127.0.0.1:0", "-b", first.address).
		awaitLog(t, `Console: (\S+)`)
	third.stop(t)
	second.stop(t)

	const lost = `no controller quorum: .* voters 2 \(.*\) and 3 \(.*\) are unreachable`
	waiting := startCommand(t, "cluster", "wait", "--healthy", "--nodes", "3", "-b", first.address)
	waiting.awaitLog(t, "(warning: "+lost+")")
	first.eventually(t, "odradek quotas set --user a --produce 1MiB",
		"(?s)timed out.*may still be applied.*"+lost+".*2 of the 3 voters.*exit status 1")
	response, err := http.Get(url + "/reassignments")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body) // a truncated page fails the next check
	clitest.ExpectText(t, string(page), "no controller quorum", "2 of the 3 voters")

	startTestBrokerAt(t, second.dir, second.address, settings...)
	waiting.awaitLog(t, "(has a leader again)")
}

func TestSilentNodeIsNamed(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	address := clitest.SilentListener(t).Addr().String()
	_, output, _ := runCommandAt(address, false, "", "topics", "list", "--timeout", "200ms")
	clitest.ExpectText(t, output, "cannot connect to a broker at "+address+": timed out",
		"may be paused, or starting without a controller quorum")
}

// Tag 10002 keeps DescribeQuorum from the controller, so the broker itself must authorize it.
func TestLocalViewOfTheQuorumRequiresDescribe(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, "--listeners", withControllers(t)[1]+",SASL_PLAINTEXT://127.0.0.1:0",
		"--listener.security.protocol.map",
		"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--"+config.SuperUsers, "User:ANONYMOUS;User:admin")
	request := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: kafka.MetadataTopic, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	request.UnknownTags.Set(10_002, []byte{})
	for user, want := range map[string]int16{"admin": 0, "ann": kerr.ClusterAuthorizationFailed.Code} {
		b.runLine(t, "printf 'secret' | odradek users add "+user+" --password-stdin")
		client, err := kgo.NewClient(kgo.SeedBrokers(b.awaitLog(t, `listens on SASL_PLAINTEXT://(\S+)`)),
			kgo.SASL(scram.Auth{User: user, Pass: "secret"}.AsSha256Mechanism()))
		if err != nil {
			t.Fatal(err)
		}
		r, err := request.RequestWith(t.Context(), client.SeedBrokers()[0])
		client.Close()
		if err != nil || r.ErrorCode != want || (len(r.Nodes) > 0) != (want == 0) {
			t.Errorf("%s: got %+v, %v", user, r, err)
		}
	}
}
