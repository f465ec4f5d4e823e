package source

import (
	"strings"
	"testing"

	"odradek/connect"
)

func configure(settings ...string) (connect.Config, error) {
	h := harness{settings: map[string]string{"topic.prefix": "db", "database.hostname": "127.0.0.1",
		"database.user": "u", "database.dbname": "d"}}
	h.set(settings...)
	return Plugin().Configure(h.settings)
}

func TestInvalidSettingsAreRejectedByName(t *testing.T) {
	for _, settings := range []string{
		"topic.prefix=a/b", "slot.name=Upper", "publication.name=", "plugin.name=test_decoding",
		"publication.name=" + strings.Repeat("x", 64), "snapshot.mode=custom", "max.batch.size=0",
		"table.include.list=(?!a)b", "table.exclude.list=a table.include.list=b",
		"message.key.columns=public.t", "skipped.operations=none,d", "heartbeat.interval.ms=-1",
		"status.update.interval.ms=0", "unavailable.value.placeholder=hex:ff",
		"money.fraction.digits=-1", "incremental.snapshot.chunk.size=0",
	} {
		name, _, _ := strings.Cut(settings, "=")
		_, err := configure(strings.Fields(settings)...)
		if err == nil || !strings.HasPrefix(err.Error(), name+": ") {
			t.Errorf("%s: got %v", settings, err)
		}
	}
}

func TestListsMatchWholeNamesInAnyCase(t *testing.T) {
	list := new(parser).patterns("", `public.a|public.b, s.t\d{1,2} ,,s.x\,y`)
	for name, want := range map[string]bool{"public.a": true, "PUBLIC.B": true, "s.t12": true,
		"s.x,y": true, "public.ab": false, "xpublic.b": false, "s.t123": false, "": false} {
		if list.match(name) != want {
			t.Errorf("match(%q) = %t", name, !want)
		}
	}
}

func TestOffsets(t *testing.T) {
	values, err := configure()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		offset object
		want   position // zero if invalid
	}{
		{position{9, 2, true}.offset(), position{9, 2, true}},
		{object{"lsn": int64(9)}, position{lsn: 9}},
		{object{"lsn": int64(9), "lsn_proc": int64(9), "lsn_commit": int64(7)}, position{lsn: 7}},
		{object{"lsn": int64(9), "snapshot": "INITIAL"}, position{9, 0, true}},
		{object{"lsn": int64(9), "snapshot": "INITIAL", "snapshot_completed": true}, position{lsn: 9}},
		{object{"lsn": "0/9"}, position{}},
		{object{"lsn": int64(9), "changes": 1.5}, position{}},
		{object{}, position{}},
	} {
		got, _ := parsePosition(c.offset)
		err := checkOffsets(values,
			[]connect.SourceOffset{{Partition: partition("db"), Offset: c.offset}})
		if got != c.want || (err == nil) != (c.want.lsn != 0) {
			t.Errorf("%v: got %v, %v", c.offset, got, err)
		}
	}
	other := connect.SourceOffset{Partition: partition("other"), Offset: position{lsn: 9}.offset()}
	if checkOffsets(values, []connect.SourceOffset{other}) == nil {
		t.Error("accepted the offset of another prefix")
	}
}
