package kerberos

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// encodeCache returns a version 4 ticket cache.
func encodeCache(owner principal, tickets ...*ticket) []byte {
	file := []byte{5, 4, 0, 12, 0, 1, 0, 8, 15: 0}
	number := func(n int64) { file = binary.BigEndian.AppendUint32(file, uint32(n)) }
	data := func(b []byte) { number(int64(len(b))); file = append(file, b...) }
	name := func(p principal) {
		number(int64(p.NameType))
		number(int64(len(p.NameString)))
		for _, part := range append([]string{p.realm}, p.NameString...) {
			data([]byte(part))
		}
	}
	name(owner)
	for _, t := range tickets {
		name(t.client)
		name(t.server)
		file = append(file, 0, byte(t.key.KeyType))
		data(t.key.KeyValue)
		for _, at := range []int64{t.end.Unix() - 3600, 0, t.end.Unix(), 0} {
			number(at)
		}
		file = append(file, make([]byte, 13)...)
		data(suite.Must(t.sealed.Marshal()))
		data(nil)
	}
	return file
}

func TestTicketCacheIsReadAgain(t *testing.T) {
	k := startFakeKDC(t)
	kinit, path := k.client(""), filepath.Join(k.dir, "cache")
	write := func(data []byte) {
		suite.MustSucceed(os.WriteFile(path, data, 0o600))
		k.takeRequests()
		k.advance(retryPause)
	}
	newClient := func(name string) (*Client, error) {
		t.Setenv("KRB5CCNAME", name)
		c, err := NewClient(config.KerberosLogin{UseTicketCache: true, ServiceName: "kafka",
			ConfigFile: kinit.login.ConfigFile})
		if err == nil {
			c.now, c.resolver = k.now, fakeDNS{}
		}
		return c, err
	}
	_, err := newClient("KCM:")
	expectError(t, err, "set KRB5CCNAME=FILE:")
	c := suite.Must(newClient("FILE:" + path))
	k.expect(t, c, "does not exist: run kinit", "")
	write([]byte("text"))
	k.expect(t, c, "is not a ticket cache", "")

	service := suite.Must(kinit.fetch(t.Context(), "broker"))
	whole := encodeCache(kinit.self(), kinit.tgt, service)
	write(whole[:len(whole)-9]) // as while another program appends
	k.expect(t, c, "<nil>", ticketRequest)
	write(whole)
	k.down.Store(true)
	k.expect(t, suite.Must(newClient(path)), "<nil>", "")
	k.down.Store(false)

	k.advance(2 * time.Hour)
	k.expect(t, c, "expired at", "")
	write(encodeCache(newPrincipal(1, "A", "bob")))
	k.expect(t, c, "belongs to bob@A, not alice@A", "")
	write(encodeCache(kinit.self(), suite.Must(kinit.logIn(t.Context()))))
	k.expect(t, c, "<nil>", ticketRequest)
}

func FuzzCache(f *testing.F) {
	alice := newPrincipal(1, "A", "alice")
	f.Add(encodeCache(alice, &ticket{client: alice, server: ticketGranter("A", "A")}))
	f.Fuzz(func(t *testing.T, data []byte) {
		found, err := contained(func() (*ticketCache, error) { return parseCache(data) })
		if err == nil && found.owner.String() == "" {
			t.Error("no owner")
		}
	})
}
