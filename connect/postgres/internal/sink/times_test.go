package sink

import "testing"

func TestSchemalessTimesKeepTheirUnit(t *testing.T) {
	for column, want := range map[string]string{
		"timestamp": "[2023-11-15 07:13:20.123]", "bigint": "[1700000000123]"} {
		d := newDatabase(t, "CREATE TABLE t (a "+column+")")
		d.open(`db.timezone=Asia/Tokyo transforms=t transforms.t.type=TimestampConverter$Value
			transforms.t.field=a transforms.t.target.type=Timestamp`).write(flat(1, `{"a":1700000000123}`))
		d.expect("TABLE t", want)
	}
}

func TestKeyDoesNotMoveToAnotherZoneSilently(t *testing.T) {
	const upsert = `value.converter.schemas.enable=true insert.mode=upsert pk.mode=record_value
		pk.fields=a db.timezone=`
	m := message{value: `{"payload":{"a":0},"schema":{"type":"struct","fields":[{"field":"a",
		"type":"int64","name":"io.debezium.time.MicroTimestamp",
		"parameters":{"__odradek.instant":"true"}}]}}`}
	for zone, want := range map[string]string{"Asia/Tokyo": "", "GMT": "[00:00:00]",
		"Asia/Tokyo use.time.zone.for.keys=true": "[09:00:00]"} {
		d := newDatabase(t, "CREATE TABLE t (a timestamp PRIMARY KEY)")
		r := d.open(upsert + zone)
		if want == "" {
			r.expectStop(r.try(m), true, "use.time.zone.for.keys")
			continue
		}
		r.write(m)
		d.expect("SELECT a::time FROM t", want)
	}
}

func TestObjectsInTemporalColumns(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (a interval, b interval, c date)")
	r := d.open("")
	r.write(flat(1, `{"a":{"months":1,"days":2,"milliseconds":3},"b":{"seconds":-61,"nanos":-1000}}`))
	d.expect("SELECT a, b FROM t", "[1 mon 2 days 00:00:00.003 -00:01:01.000001]")
	expectError(t, r.try(flat(2, `{"b":{"seconds":0,"nanos":1}}`)), "fractions of a microsecond")
	expectError(t, r.try(flat(3, `{"a":{"days":1,"hours":2}}`)), "duration")
	expectError(t, r.try(flat(4, `{"c":{"d":1,"m":2,"y":2003}}`)), "not a time")
}
