package cases

import (
	"testing"

	"odradek/dev/conformance/internal/clients"
)

func TestEqualRecordsDistinguishesNullFromEmpty(t *testing.T) {
	if err := equalRecords(exampleRecords(), exampleRecords()); err != nil {
		t.Error(err)
	}
	null, empty := []clients.Record{{Value: nil}}, []clients.Record{{Value: new("")}}
	if equalRecords(null, empty) == nil {
		t.Error("null is not empty")
	}
	if equalRecords(nil, empty) == nil {
		t.Error("no record is not one")
	}
}
