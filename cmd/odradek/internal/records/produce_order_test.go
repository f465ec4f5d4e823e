package records

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema"
	"odradek/schema/protobuf"
	"odradek/schema/serde"
)

func TestKeysHaveTheOrderOfTheirTopic(t *testing.T) {
	parsed := suite.Must(protobuf.Parse(schema.Source{
		Text: `syntax = "proto3"; message Key { oneof who { int64 user = 1; } string tenant = 3; }`}))
	message := suite.Must(parsed.Message(""))
	const sorted, goOrder, either = "P\x08\x07\x1a\x01a", "P\x1a\x01a\x08\x07", "P\x08\x07"
	cluster := nodetest.Start(t)
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...)))
	defer client.Close()
	for i, c := range []struct {
		keys    []string
		neutral int // the later keys that fit both orders
		encoder serde.KeyEncoder
		want    string // empty if the order is unknown
	}{
		{nil, 0, serde.KeyEncoder{}, sorted},
		{[]string{"Q" + goOrder[1:]}, 300, serde.KeyEncoder{}, sorted},
		{[]string{sorted}, 0, serde.KeyEncoder{}, sorted},
		{[]string{goOrder}, 300, serde.KeyEncoder{}, goOrder},
		{[]string{goOrder, sorted}, 0, serde.KeyEncoder{}, ""},
		{[]string{goOrder}, 5000, serde.KeyEncoder{}, ""},
		{[]string{goOrder}, 0, serde.KeyEncoder{Chosen: true}, sorted},
		{[]string{sorted}, 0, serde.KeyEncoder{Chosen: true, OneofsLast: true}, goOrder},
	} {
		e := c.encoder
		topic := fmt.Sprint("t", i)
		e.Search = admin.KeySearch{Client: client, Topic: topic, Timeout: time.Minute}.Find
		var records []*kgo.Record
		for range c.neutral {
			c.keys = append(c.keys, either)
		}
		for _, key := range c.keys {
			records = append(records, &kgo.Record{Topic: topic, Key: []byte(key)})
		}
		if records != nil {
			cluster.CreateTopic(topic, 1)
			suite.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
		}
		key, err := e.Append(t.Context(), []byte("P"), message, []byte(`{"user":7}`))
		if string(key) != either {
			t.Errorf("case %d: the neutral key is %q, %v", i, key, err)
		}
		key, err = e.Append(t.Context(), []byte("P"), message, []byte(`{"user":7,"tenant":"a"}`))
		if string(key) != c.want || errors.Is(err, serde.ErrKeyOrder) != (c.want == "") {
			t.Errorf("case %d: got %q, %v", i, key, err)
		}
	}
}
