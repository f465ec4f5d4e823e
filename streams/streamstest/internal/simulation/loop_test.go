package simulation_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// TestLoopCampaign is TestOrderCampaign for topologies that the planner splits, and for the same
// shapes where it cannot.
func TestLoopCampaign(t *testing.T) {
	suite.LongOnly(t)
	ab := []string{"a", "b"}
	runOrderCampaign(t, []orderCase{
		{"payer-and-payee", ab, func(t *streams.Topology) stream {
			rows := fromTable(t, "b").Coalesce()
			return twoLookups(from(t, "a"), rows)
		}, twoLookupsModel(ownKey, replaceRow)},
		{"copied-aggregate", ab, func(t *streams.Topology) stream {
			rows := moved(from(t, "b"), "rows").GroupByKey().Reduce("sums", sum)
			return twoLookups(from(t, "a"), rows)
		}, twoLookupsModel(movedKey, sum)},
		{"own-table-encoded", []string{"a"}, func(t *streams.Topology) stream {
			in := streams.MapValues(from(t, "a"), func(v int64) int64 { return v })
			return lookUp(in, moved(in, "rows").ToTable("rows"))
		}, ownTableModel},
		{"own-table-unsplit", []string{"a"}, func(t *streams.Topology) stream {
			in := from(t, "a")
			return lookUp(in.AssumeCopartitioned(), moved(in, "rows").ToTable("rows"))
		}, ownTableModel},
		{"enriched-branch", ab, func(t *streams.Topology) stream {
			even, odd := from(t, "a").Branch(func(_ string, v int64) bool { return v%2 == 0 })
			return windowSums(moved(lookUp(moved(even, "even"), fromTable(t, "b")).Merge(odd), "all"))
		}, enrichedBranchModel},
	}, orderCase.produce)
}

// twoLookups joins the rows by a record's own key, and then by the key that the result selects.
func twoLookups(s stream, rows table) stream {
	first := streams.LeftJoinTable(s, rows, "first", func(v int64, row *int64) int64 {
		if row == nil {
			return v
		}
		return v + *row
	})
	return lookUp(moved(first, "second"), rows)
}

func twoLookupsModel(
	rowKey func(string, int64) string, fold func(row, v int64) int64,
) func([]event) []int64 {
	return func(events []event) (out []int64) {
		rows := map[string]int64{}
		for _, e := range events {
			if e.topic == "a" {
				first := e.Value + rows[e.Key]
				out = append(out, pair(first, rows[movedKey(e.Key, first)]))
				continue
			}
			key := rowKey(e.Key, e.Value)
			rows[key] = fold(rows[key], e.Value)
		}
		return out
	}
}

func enrichedBranchModel(events []event) []int64 {
	rows := map[string]int64{}
	var merged []event
	for _, e := range events {
		if e.topic == "b" {
			rows[e.Key] = e.Value
			continue
		}
		if e.Value%2 == 0 {
			e.Value = pair(e.Value, rows[movedKey(e.Key, e.Value)])
		}
		merged = append(merged, e)
	}
	return windowModel(movedKey)(merged)
}
