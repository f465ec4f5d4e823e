package worker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestSinkStopsOnlyAtARenamedHiddenField(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t,
		nodetest.Topic("in", 1), nodetest.Topic("orders", 2), nodetest.Topic("staff", 1))
	plugin, _ := newChannelSink()
	f.produce("staff", 0, `{"card":"x"}`)
	f.produce("in", 0, `{"id":1}`, `{"id":2,"card":"x"}`, `{"id":3}`, `{"id":4,"pan":"x"}`)
	for round := range int64(3) {
		f.produce("orders", 1, `{"total":1}`)
		if round == 2 { // no record of the topic has the old name any more
			_, err := kadm.NewClient(f.newClient()).DeleteRecords(f.ctx, at(3))
			suite.NoError(t, err)
		}
		f.parts.Clear()
		_, stop := f.start(plugin, "topics=in,orders,staff", "value.converter=JsonConverter",
			"value.converter.schemas.enable=false", "transforms=t",
			"transforms.t.type=MaskField$Value", "transforms.t.fields=card")
		f.contains(f.failedPart("topic in"), `no top-level field "card"`)
		f.await("the other topic", func() bool { return f.awaitOffset(3)["orders"][1].At == round+1 })
		f.equal(stop(), "<nil>")
	}
}
