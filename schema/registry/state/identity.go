package state

import (
	"bytes"
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"odradek/schema"
	"odradek/schema/contract"
)

// guid is the MD5 sum of a definition. Equal sums do not prove that definitions are identical.
type guid [md5.Size]byte

// String returns the GUID as a UUID.
func (g guid) String() string {
	h := hex.EncodeToString(g[:])
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

func parseGUID(text string) (g guid, ok bool) {
	sum, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(sum) != len(g) {
		return g, false
	}
	return guid(sum), true
}

// newContent returns the stored form of a definition of the subject.
func newContent(subject string, d schema.Definition) *content {
	if d.Type == schema.Avro {
		d.Type = ""
	}
	if len(d.References) == 0 {
		d.References = nil
	}
	d.Metadata, d.RuleSet = canonicalJSON(d.Metadata), canonicalJSON(d.RuleSet)
	data := []byte(d.Text)
	for _, ref := range d.References {
		data = append(append(data, ref.Name...), schema.Qualify(subject, ref.Subject)...)
		data = binary.BigEndian.AppendUint32(data, uint32(ref.Version))
	}
	sum := md5.Sum(contract.AppendGUIDInput(data, d))
	c := &content{Definition: d, sum: sum, jsonSum: sum, guid: sum}
	if served := contract.Withhold(d.Metadata); served != nil {
		c.encrypted = d.Metadata
		c.Metadata = canonicalJSON(served)
	}
	if c.terms = contract.Of(c.Definition); c.terms != (contract.Terms{}) {
		c.jsonSum = md5.Sum(slices.Concat(data, d.Metadata, d.RuleSet))
	}
	return c
}

// canonicalJSON sorts the members of objects. It returns nil for null and for invalid JSON.
func canonicalJSON(raw json.RawMessage) json.RawMessage {
	if len(raw) == 0 {
		return nil
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil || value == nil {
		return nil
	}
	return encode(value)
}

// sameSource compares two stored definitions of one context, without their metadata and rules.
func sameSource(a, b schema.Definition) bool {
	return a.Type == b.Type && a.Text == b.Text && slices.Equal(a.References, b.References)
}

func sameAnnotations(a, b schema.Definition) bool {
	return bytes.Equal(a.Metadata, b.Metadata) && bytes.Equal(a.RuleSet, b.RuleSet)
}

// sameImports reports whether two definitions in the subject's context have the same type and
// references. Clients list references in different orders.
func sameImports(subject string, a, b schema.Definition) bool {
	if a.Type != b.Type || len(a.References) != len(b.References) {
		return false
	}
	return slices.Equal(a.References, b.References) ||
		slices.Equal(sortedReferences(subject, a), sortedReferences(subject, b))
}

func sortedReferences(subject string, d schema.Definition) []schema.Reference {
	references := slices.Clone(d.References)
	for i := range references {
		references[i].Subject = schema.Qualify(subject, references[i].Subject)
	}
	slices.SortStableFunc(references,
		func(a, b schema.Reference) int { return strings.Compare(a.Name, b.Name) })
	return references
}

// Reassigned returns the versions of an earlier state whose IDs have another schema in s.
func (s *State) Reassigned(earlier *State) (versions []Version) {
	earlier.ids.Scan(func(old *entry) bool {
		if e := first(s.withID(old.context, old.id)); e != nil && !s.equivalent(old, e) {
			versions = append(versions, old.public())
		}
		return true
	})
	return versions
}

// equivalent reports whether two versions can have one ID. Karapace and imports give an ID to texts
// that differ in their formatting.
func (s *State) equivalent(a, b *entry) bool {
	if !sameImports(a.subject, a.Definition, b.Definition) {
		return false
	} else if a.Text == b.Text {
		return true
	}
	if text := canonicalJSON([]byte(a.Text)); a.Type != schema.Protobuf && text != nil &&
		bytes.Equal(text, canonicalJSON([]byte(b.Text))) {
		return true
	}
	x, okX := s.prints(a)
	y, okY := s.prints(b)
	return okX && okY && x.Normalized == y.Normalized
}
