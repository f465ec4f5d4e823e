package wire

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTableIsSortedAndFoundByKey(t *testing.T) {
	previous := int16(-1)
	for _, api := range Table() {
		if api.Key <= previous {
			t.Errorf("%s: key %d after %d", api.Name, api.Key, previous)
		}
		previous = api.Key
		if found, ok := Lookup(api.Key); !ok || found != api {
			t.Errorf("Lookup(%d) = %+v, %v", api.Key, found, ok)
		}
	}
	for _, key := range []int16{-1, -32768, 4, 5, 95, 32767} {
		if _, ok := Lookup(key); ok {
			t.Errorf("key %d is served", key)
		}
	}
}

// kmsg must support every version in the table, and agree on which versions are flexible.
func TestTableIsWithinKmsg(t *testing.T) {
	for _, api := range slices.Concat(Table(), PeerTable()) {
		request := kmsg.RequestForKey(api.Key)
		name := kmsg.NameForKey(api.Key)
		if api.Key == KeyAlterPartitionReassignments {
			// kmsg names this API differently
			name = strings.Replace(name, "Assignments", "Reassignments", 1)
		}
		if !strings.EqualFold(name, api.Name) {
			t.Errorf("key %d: %q, kmsg calls it %q", api.Key, api.Name, name)
		}
		if api.Min < 0 || api.Min > api.ServedFrom || api.ServedFrom > api.Max ||
			api.Max > request.MaxVersion() {
			t.Errorf("%s: bad range %d-%d, served from %d, kmsg to %d",
				api.Name, api.Min, api.Max, api.ServedFrom, request.MaxVersion())
		}
		if api.Min != api.ServedFrom && api.Key != KeyProduce {
			t.Errorf("%s: advertised but not served", api.Name)
		}
		for version := int16(0); version <= api.Max; version++ {
			request.SetVersion(version)
			if request.IsFlexible() != api.Flexible(version) {
				t.Errorf("%s v%d: flexible %v", api.Name, version, api.Flexible(version))
			}
		}
		if api.Notes == "" {
			t.Errorf("%s: no notes", api.Name)
		}
	}
}

func TestEveryAPIHasACodec(t *testing.T) {
	for _, api := range slices.Concat(Table(), PeerTable()) {
		byHand := api.Key == KeyProduce || api.Key == KeyFetch
		shaped := int(api.Key) < len(shapes) && shapes[api.Key] != nil
		if byHand == shaped {
			t.Errorf("%s: written by hand %v, has a shape %v", api.Name, byHand, shaped)
		}
	}
}
