package acl

import "testing"

func TestNetworksMatchAddresses(t *testing.T) {
	for _, c := range []struct {
		network, host string
		matches       bool
	}{
		{"10.0.0.0/8", "10.255.255.255", true}, {"10.0.0.0/8", "11.0.0.0", false},
		{"10.1.2.3/8", "10.0.0.0", true}, {"010.000.0.0/08", "10.0.0.1", true},
		{"10.0.0.1/32", "::ffff:10.0.0.1", true}, {"0.0.0.0/0", "::1", false},
		{"2001:db8::/32", "2001:db8:0:0:0:0:0:1", true}, {"2001:db8::/32", "2001:db9::", false},
		{"[fe80::]/10", "fe80::1%eth0", true}, {"::/0", "10.0.0.1", false}, {"0.0.0.0/0", "", false},
		{"10.0.0.0/33", "10.0.0.0", false}, {"10.0.0/8", "10.0.0.0", false},
		{"10.0.0.0.0/8", "10.0.0.0", false}, {"10.0.0.0/-1", "10.0.0.0", false},
	} {
		pattern, who := Pattern{Topic, Literal, "a"}, subject("a", c.host)
		allow := Authorizer{Entries: List([]Entry{{pattern, "User:a", c.network, Read, Allow}})}
		deny := Authorizer{Entries: List([]Entry{{pattern, "User:a", Wildcard, Read, Allow},
			{pattern, EveryUser, c.network, Read, Deny}})}
		for want, a := range map[bool]Authorizer{c.matches: allow, !c.matches: deny} {
			if a.Authorize(who, Action{Read, Topic, "a"}).Allowed != want ||
				a.AuthorizeSome(who, Read, Topic).Allowed != want {
				t.Errorf("%+v: want allowed=%t", c, want)
			}
		}
	}
}

func FuzzParseNetwork(f *testing.F) {
	f.Add("010.1.2.3/8")
	f.Add("[2001:db8::1%0]/32")
	f.Fuzz(func(t *testing.T, text string) {
		if network, ok := ParseNetwork(text); ok {
			if again, _ := ParseNetwork(network.String()); again != network {
				t.Errorf("%q is %v, which is %v", text, network, again)
			}
		}
	})
}
