package admin

import "testing"

func TestPortableACLHost(t *testing.T) {
	for host, want := range map[string]string{"*": "*", "::ffff:192.0.2.1": "192.0.2.1",
		"2001:db8::10": "2001:db8:0:0:0:0:0:10", "2001:0DB8::/32": "2001:db8::/32"} {
		if got := PortableACLHost(host); got != want {
			t.Errorf("%s: got %s, want %s", host, got, want)
		}
	}
}
