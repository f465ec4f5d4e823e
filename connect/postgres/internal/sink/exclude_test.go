package sink

import (
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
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

const cardTable = "CREATE TABLE t (id int PRIMARY KEY, v text, card text)"

// captured returns a change event whose fields are known to be all columns of its table.
func captured(id int, after string) message {
	return flat(id, `{"op":"c","after":`+after+`,"source":{"connector":"postgresql"}}`)
}

func TestExistingColumnGetsNoDataOfAMistypedEntry(t *testing.T) {
	row := captured(1, `{"v":"a","card":"SECRET"}`)
	for entry, want := range map[string]string{
		"crad": `lacks the field "crad"`, "Card": `lacks the field "Card"`, "tt:card": `topic "tt"`,
	} {
		d := newDatabase(t, cardTable)
		d.open(replicate).write(captured(1, `{"v":"a","card":null}`))
		s := d.open(replicate + "field.exclude.list=" + entry)
		s.expectStop(s.try(row), false, want)
		d.expect("SELECT count(card) FROM t", "[0]")
		d.open(s.settings + " field.exclude.optional.list=" + entry).write(row)
	}
}

func TestExistingColumnGetsNoDataOfARenamedField(t *testing.T) {
	d := newDatabase(t, cardTable)
	s := d.open(replicate + "field.exclude.list=card")
	s.write(captured(1, `{"v":"a"}`), captured(2, `{"v":"b","card":"SECRET"}`))
	s.sibling(1).write(captured(3, `{"v":"c"}`))
	d.rows("ALTER TABLE t RENAME card TO pan")
	for _, task := range []*runningSink{s, s.sibling(2)} {
		task.expectStop(task.try(captured(4, `{"v":"d","pan":"SECRET"}`)), false, `field "card"`)
	}
	d.expect("SELECT count(*), count(pan) FROM t", "[3 0]")
}

func TestSparseRecordsMayLackAnExcludedField(t *testing.T) {
	s := newDatabase(t, cardTable).open(replicate + "field.exclude.list=debug")
	s.write(flat(1, `{"v":"a"}`), flat(2, `{"debug":1}`), flat(3, `{"card":"b"}`))
}

func TestEntryNamesATopicBeforeOrAfterTransforms(t *testing.T) {
	for _, topic := range []string{"t", "u"} {
		d := newDatabase(t, "")
		row := flat(1, `{"card":"SECRET"}`)
		row.topic = "u"
		d.open(replicate + "auto.create=true field.exclude.list=" + topic + ":card").write(row)
		d.expect("TABLE u", "[1]")
	}
}

func TestEntryOfAnotherTopicLeavesTheField(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(replicate + "auto.create=true field.exclude.list=users:card")
	s.expectStop(s.try(flat(1, `{"card":"a"}`)), false, `topic "users"`)
	suite.NoError(t, d.connect(s.settings).resume(connect.SinkOffset{
		TopicPartition: connect.TopicPartition{Topic: "users"}, TopicID: [16]byte{2}}))
	s.expectRestartAt(0).write(flat(1, `{"card":"a"}`))
	d.expect("TABLE t", "[1 a]")
}

func TestNoTableIsCreatedWithAnExcludedKey(t *testing.T) {
	s := newDatabase(t, "").open(replicate + "auto.create=true field.exclude.list=id")
	s.expectStop(s.try(flat(1, `{"id":1,"v":"a"}`)), false, "part of the key")
}

// The topic with the excluded field may be idle, and release 0.4 did not record that it had it.
func TestRouteOfAnEarlierReleaseKeepsItsFields(t *testing.T) {
	d := newDatabase(t, cardTable)
	d.open(replicate).write(captured(1, `{"v":"a"}`))
	d.rows("UPDATE " + routesTable + " SET history = history::jsonb - 'Vetted'")
	s := d.open(replicate + "field.exclude.list=password")
	s.write(captured(2, `{"v":"b"}`))
	s.expectStop(s.try(captured(3, `{"v":"c","card":"SECRET"}`)), false, `field "password"`)
}

func TestSparseRecordStopsAtAFieldThatResemblesAnEntry(t *testing.T) {
	d := newDatabase(t, cardTable)
	row := flat(1, `{"card":"SECRET"}`)
	for _, entry := range []string{"crad", "cards", "car", "cart", "Ca_rd"} {
		s := d.open(replicate + "field.exclude.list=" + entry)
		s.expectStop(s.try(row), false, "lacks the field")
	}
	d.expect("SELECT count(*) FROM t", "[0]")
	// An entry that has matched is no typo.
	d.open(replicate+"field.exclude.list=cart,card2,w").write(flat(2, `{"cart":1,"v":"a"}`), row)
}
