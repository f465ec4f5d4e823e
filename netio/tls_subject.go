package netio

import (
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// keywords maps attribute OIDs to their RFC 2253 names.
var keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET",
	"2.5.4.10": "O", "2.5.4.11": "OU", "0.9.2342.19200300.100.1.25": "DC",
	"0.9.2342.19200300.100.1.1": "UID",
}

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// attributeSET is a relative distinguished name. The suffix makes encoding/asn1 parse it as a SET.
type attributeSET []attribute

// subjectName formats a certificate's subject like Java's X500Principal.getName, as Kafka ACLs and
// principal mapping rules expect. pkix.Name.String reorders attributes and uses different keywords
// and escapes.
func subjectName(der []byte) (string, error) {
	var sets []attributeSET
	if _, err := asn1.Unmarshal(der, &sets); err != nil {
		return "", fmt.Errorf("parse the certificate subject: %w", err)
	}
	var names []string
	for _, set := range slices.Backward(sets) {
		var parts []string
		for _, a := range set {
			parts = append(parts, a.text())
		}
		names = append(names, strings.Join(parts, "+"))
	}
	return strings.Join(names, ","), nil
}

func (a attribute) text() string {
	keyword, known := keywords[a.Type.String()]
	if !known {
		keyword = a.Type.String()
	}
	var value string
	if _, err := asn1.Unmarshal(a.Value.FullBytes, &value); err != nil || !known {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	const blanks = " \r"
	first := len(value) - len(strings.TrimLeft(value, blanks))
	end := len(strings.TrimRight(value, blanks))
	text := []byte(keyword + "=")
	for i, b := range []byte(value) {
		switch {
		case b == 0:
			text = append(text, `\00`...)
		case i < first || i >= end || strings.IndexByte(`,=+<>#;"\`, b) >= 0:
			text = append(text, '\\', b)
		default:
			text = append(text, b)
		}
	}
	return string(text)
}
