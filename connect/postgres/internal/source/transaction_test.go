package source

import (
	"fmt"
	"strings"
	"testing"
)

func TestTransactionMetadataIsExactAcrossRestarts(t *testing.T) {
	h := newHarness(t, createItems+"CREATE TABLE other (id int PRIMARY KEY, grid json[])",
		"provide.transaction.metadata=true", "max.batch.size=1", "tombstones.on.delete=false")
	h.open()
	for h.source.snapshot != nil || h.source.returned.snapshot {
		h.next()
	}
	h.sql(`INSERT INTO items VALUES (1); SELECT pg_logical_emit_message(true, 'p', '');
		INSERT INTO other VALUES (1, '{{1}}'); UPDATE items SET id = 2`)
	h.sql("DELETE FROM items")
	h.contains(h.pollUntilError(), "column.exclude.list") // the transaction must not end incomplete
	h.open("column.exclude.list=public.other.grid")

	var got []string
	ids := map[any]bool{}
	for ends := 0; ends < 2; {
		records := h.next()
		for _, r := range records {
			block, fields := get(r.Value, "transaction"), "total_order data_collection_order"
			if r.Topic == "db.transaction" {
				block, fields = r.Value, "status event_count data_collections"
			}
			ids[get(block, "id").Data] = true
			line := fmt.Sprint(len(ids), ":")
			for name := range strings.FieldsSeq(fields) {
				line += " " + h.text(get(block, name))
			}
			got, ends = append(got, line), ends+strings.Count(line, "END")
		}
		if len(records) > 0 {
			h.open()
		}
	}
	h.equal(got, []string{"1: BEGIN null null", "1: 1 1", "1: 2 1", "1: 3 1", "1: 4 2", "1: 5 3",
		"1: END 5 [{data_collection:public.items,event_count:3}," +
			"{data_collection:message,event_count:1},{data_collection:public.other,event_count:1}]",
		"2: BEGIN null null", "2: 1 1", "2: END 1 [{data_collection:public.items,event_count:1}]"})
}
