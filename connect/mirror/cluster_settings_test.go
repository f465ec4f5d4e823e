package mirror

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
)

func TestRejectedSettingDoesNotHoldUpOthers(t *testing.T) {
	nodes := nodetest.Start(t, nodetest.Topic("t", 1))
	c, err := dialCluster(t.Context(), []kgo.Opt{kgo.SeedBrokers(nodes.Addr(1))})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	err = c.Alter(t.Context(), "t", []kadm.AlterConfig{
		{Name: "vendor.setting", Value: new("1")}, {Name: "retention.ms", Value: new("-1")}})
	got := c.Describe(t.Context(), []string{"t"})["t"].Overrides
	if !errors.Is(err, kerr.InvalidConfig) || got["retention.ms"] != "-1" {
		t.Errorf("got %v, %v", got, err)
	}
}
