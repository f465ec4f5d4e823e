package sink

import "testing"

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
