package engine_test

import (
	"crypto/md5"
	"fmt"
	"log/slog"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
)

func TestManifestCanExceedTheRecordSizeLimit(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t)
	f.cluster.CreateTopic(manifest.LogTopic("app"), 1)
	g := suite.Must(franz.New(
		t.Context(), slog.New(slog.DiscardHandler), kgo.SeedBrokers(f.cluster.Addrs()...)))
	defer g.Close()
	open := func(writer string) *manifest.Log {
		l := &manifest.Log{Gateway: g, Application: "app", Writer: writer}
		suite.NoError(t, l.Refresh(manifest.ID{1}))
		return l
	}
	m := &manifest.Manifest{FormatVersion: 1}
	for i := range 40_000 {
		name := fmt.Sprintf("tenant-%05d", i)
		m.Topics = append(m.Topics, manifest.Binding{Topic: name, ID: md5.Sum([]byte(name))})
	}
	winner, loser := open("winner"), open("loser")
	if !suite.Must(winner.Append(m)) || winner.Latest.Revision < 2 {
		t.Fatal("the revision was not written in several parts")
	}
	m.Deployment++
	if suite.Must(loser.Append(m)) {
		t.Fatal("a writer has replaced a revision that it had not read")
	}
	for _, l := range []*manifest.Log{loser, open("reader")} {
		if !reflect.DeepEqual(l.Latest, winner.Latest) {
			t.Errorf("the %s has another revision than the winner", l.Writer)
		}
	}
}
