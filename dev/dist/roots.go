package main

import (
	"encoding/pem"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// rootCertificates returns Mozilla's trust store in PEM, at the version that go.mod pins. It omits
// partly distrusted roots, because PEM cannot express their constraints.
//
// The build machine's trust store would make the image irreproducible. Update the x509roots module
// before each release.
func rootCertificates() (text []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			block := &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}
			text = append(text, pem.EncodeToMemory(block)...)
		}
	}
	return text
}
