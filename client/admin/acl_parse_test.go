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

func TestParseACLHost(t *testing.T) {
	for host, want := range map[string]bool{"*": true, "10.0.0.0/8": true, "fe80::1%eth0": true,
		"10.0.0.1/8": false, "fe80::%eth0/64": false, "example.com": false} {
		if _, ok := ParseACLHost(host); ok != want {
			t.Errorf("%s: accepted is %v, want %v", host, ok, want)
		}
	}
}
