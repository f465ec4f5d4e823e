package main

import (
	"encoding/binary"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// Only a later version can enable a feature that this one lacks, or disable it again. The test
// plays that version: it receives the command's request, and writes the metadata records.
//
// Remedy: controller/feature_support.go: features downgrade
func TestRemedyForAFeatureOfALaterVersion(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	b.mustRunAll(t, "topics create a")
	b.stop(t)
	enabled := record.FeatureLevelRecord{Name: "later.version", Level: 1}
	appendMetadata(t, b.dir, &enabled)
	message := failedStart(t, b.dir)

	later := startLaterController(t, enabled)
	(&testBroker{address: later.Addr().String()}).runAdvised(t, message, "features downgrade")
	if len(later.updates) != 1 {
		t.Fatalf("the command made %d updates", len(later.updates))
	}
	appendMetadata(t, b.dir, <-later.updates)
	restartTestBroker(t, b).mustRunAll(t, "topics describe a")
}

// appendMetadata adds a record to the metadata log of a stopped node.
func appendMetadata(t *testing.T, dir string, r record.Record) {
	segment := filepath.Join(dir, kafka.MetadataTopic+"-0", "00000000000000000000.log")
	contents := suite.Must(os.ReadFile(segment))
	var last batch.Batch
	for rest := contents; len(rest) > 0; {
		var err error
		last, rest, err = batch.Next(rest)
		suite.NoError(t, err)
	}
	builder := batch.NewBuilder().At(last.NextOffset(), last.LeaderEpoch())
	builder.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, record.Append(nil, r))
	suite.NoError(t, os.WriteFile(segment, append(contents, builder.Build()...), 0o600))
	suite.NoError(t, os.RemoveAll(filepath.Join(dir, "odradek.log-states"))) // it has the old end
}

// laterController is a mock of a node that has one feature, and accepts its downgrade.
type laterController struct {
	net.Listener
	feature record.FeatureLevelRecord
	updates chan *record.FeatureLevelRecord
}

func startLaterController(t *testing.T, feature record.FeatureLevelRecord) *laterController {
	c := &laterController{Listener: suite.Must(net.Listen("tcp", "127.0.0.1:0")), feature: feature,
		updates: make(chan *record.FeatureLevelRecord, 10)}
	t.Cleanup(func() { _ = c.Close() })
	go func() {
		for conn, err := c.Accept(); err == nil; conn, err = c.Accept() {
			go c.serve(conn)
		}
	}()
	return c
}

func (c *laterController) serve(conn net.Conn) {
	defer conn.Close()
	var size uint32
	for binary.Read(conn, binary.BigEndian, &size) == nil {
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		header, body, _ := wire.ParseRequestHeader(frame) // the client is correct
		request := kmsg.RequestForKey(header.Key)
		request.SetVersion(header.Version)
		if request.ReadFrom(body) != nil {
			return
		}
		frame = wire.AppendKmsgResponse(nil, c.respond(request), header.Version, header.CorrelationID)
		_, _ = conn.Write(frame) // after a failure, the next read fails too
	}
}

func (c *laterController) respond(request kmsg.Request) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		r.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: r.Key(), MaxVersion: r.Version},
			{ApiKey: kmsg.Metadata.Int16(), MaxVersion: 9},
			{ApiKey: kmsg.UpdateFeatures.Int16(), MaxVersion: 1}}
		r.SupportedFeatures = []kmsg.ApiVersionsResponseSupportedFeature{
			{Name: c.feature.Name, MaxVersion: c.feature.Level}}
		r.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{
			{Name: c.feature.Name, MaxVersionLevel: c.feature.Level}}
	case *kmsg.MetadataResponse:
		address := c.Addr().(*net.TCPAddr)
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: address.IP.String(), Port: int32(address.Port)}}
		r.ControllerID = r.Brokers[0].NodeID
	case *kmsg.UpdateFeaturesResponse:
		const safeDowngrade = 2
		q := request.(*kmsg.UpdateFeaturesRequest)
		if u := q.FeatureUpdates[0]; !q.ValidateOnly && u.UpgradeType == safeDowngrade {
			c.updates <- &record.FeatureLevelRecord{Name: u.Feature, Level: u.MaxVersionLevel}
		}
	}
	return response
}
