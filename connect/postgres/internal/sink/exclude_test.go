package sink

import (
	"testing"

	"odradek/connect"
	"odradek/internal/testing/suite"
)

func TestNoColumnIsCreatedWhileAnExcludedFieldIsMissing(t *testing.T) {
	const evolving = replicate + "schema.evolution=basic field.exclude.list=other:pin,"
	d := newDatabase(t, "")
	row := flat(1, `{"v":"a","card":"SECRET"}`)
	expectError(t, d.open(evolving+"crad name=typo").try(row), `lacks the field "crad"`)
	sink := d.open(evolving + "t:card")
	sink.write(row, flat(2, `{"v":"b"}`))
	expectError(t, sink.try(flat(3, `{"v":"c","pan":"SECRET"}`)), `lacks the field "card"`)
	d.expect("TABLE t ORDER BY 1", "[1 a] [2 b]")
}

func TestExcludedFieldMayBelongToAnotherTopic(t *testing.T) {
	d := newDatabase(t, "")
	users := d.open(replicate + "schema.evolution=basic field.exclude.list=card")
	users.write(flat(1, `{"card":"SECRET"}`))
	orders := d.connect(users.settings)
	suite.NoError(t, orders.resume(connect.SinkOffset{
		TopicPartition: connect.TopicPartition{Topic: "orders"}, TopicID: [16]byte{2}}))
	for _, row := range []string{`{"a":1}`, `{"a":1,"b":2}`, `{"card":"SECRET"}`} {
		orders.write(flat(1, row))
	}
	expectError(t, users.try(flat(2, `{"pan":"SECRET"}`)), `lacks the field "card"`)
}
