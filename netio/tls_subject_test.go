package netio

import (
	"encoding/hex"
	"strings"
	"testing"
)

// subjects pairs DER-encoded names with the output of Java's X500Principal.getName.
var subjects = [][2]string{
	{"3018310a30080603550403130161310a3008060355040a130162", `O=b,CN=a`},
	{"30303111300f060a0992268993f22c640119160178311b3008" +
		"0603550403130161300f060a0992268993f22c640101130175", `CN=a+UID=u,DC=x`},
	{"3020310a300806035504051301373112301006092a864886f7" +
		"0d0109011603614062", `1.2.840.113549.1.9.1=#1603614062,2.5.4.5=#130137`},
	{"30123110300e06035504030c07612c4f3d62233b", `CN=a\,O\=b\#\;`},
	{"3011310f300d06035504031306202061206220", `CN=\ \ a b\ `},
	{"3010310e300c06035504070c054bc3b66c6e", `L=Köln`},
	{"300e310c300a06035504030c03610062", `CN=a\00b`},
	{"3000", ``},
}

func TestSubjectNameMatchesJava(t *testing.T) {
	for _, c := range subjects {
		der, _ := hex.DecodeString(c[0])
		if got, err := subjectName(der); err != nil || got != c[1] {
			t.Errorf("got %q, %v, want %q", got, err, c[1])
		}
	}
}

// A subject name never contains a NUL, which would truncate it in other programs.
func FuzzSubjectName(f *testing.F) {
	for _, c := range subjects {
		der, _ := hex.DecodeString(c[0])
		f.Add(der)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		if name, _ := subjectName(der); strings.Contains(name, "\x00") {
			t.Errorf("%q has a NUL", name)
		}
	})
}
