package api

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"slices"
	"sync/atomic"
)

// The cache has at most 8 MiB of JSON.
const (
	encodingsMax     = 1024
	encodingBytesMax = 8 << 10
)

var encodingSeed = maphash.MakeSeed()

// encodings caches the JSON of recent responses, because escaping a schema costs more than finding
// it. The key is the whole body, so no change of the registry or of an ACL makes an entry wrong.
type encodings [encodingsMax]atomic.Pointer[encoding]

type encoding struct {
	body *versionBody
	json []byte
}

// encode returns what a json.Encoder would write. Neither body nor the result may be modified.
func (c *encodings) encode(body *versionBody) []byte {
	slot := &c[(maphash.String(encodingSeed, body.Text)+uint64(body.ID))%encodingsMax]
	if e := slot.Load(); e != nil && e.body.equal(body) {
		return e.json
	}
	data, _ := json.Marshal(body.fields()) // the state has only valid JSON
	if data = append(data, '\n'); len(data) <= encodingBytesMax {
		slot.Store(&encoding{body, data})
	}
	return data
}

func (a *versionBody) equal(b *versionBody) bool {
	return a.Subject == b.Subject && a.Version.Version == b.Version.Version && a.ID == b.ID &&
		a.GUID == b.GUID && a.Type == b.Type && a.Text == b.Text &&
		slices.Equal(a.References, b.References) && bytes.Equal(a.Metadata, b.Metadata) &&
		bytes.Equal(a.RuleSet, b.RuleSet) && a.Deleted == b.Deleted && a.MaxID == b.MaxID
}
