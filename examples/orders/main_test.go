package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestOrdersGetTheCurrentCustomer(t *testing.T) {
	d := streamstest.NewDriver(t, topology(), streamstest.DriverConfig{
		Partitions: map[string]int32{"orders": 2, "customers": 3},
	})
	customers := streamstest.Input(d, "customers", streams.String, streams.JSON[customer]())
	orders := streamstest.Input(d, "orders", streams.String, streams.JSON[order]())
	orders.Pipe("", order{ID: "o1", CustomerID: "c1"})
	customers.Pipe("c1", customer{Country: "DE"})
	orders.Pipe("", order{ID: "o2", CustomerID: "c1"})

	want := []order{
		{ID: "o1", CustomerID: "c1"},
		{ID: "o2", CustomerID: "c1", Customer: &customer{Country: "DE"}},
	}
	got := streamstest.Output(d, "enriched-orders", streams.String, streams.JSON[order]()).ReadValues()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
