package kerberos

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const maxCacheBytes = 16 << 20

var errCacheType = errors.New("only FILE: and DIR: ticket caches can be read")

// ticketCache is the content of a ticket cache.
type ticketCache struct {
	path    string
	owner   principal
	tickets []*ticket
}

// find returns the owner's longest-lasting ticket for a server, or nil.
func (c *ticketCache) find(server principal) (best *ticket) {
	for _, t := range c.tickets {
		if t.client.is(c.owner) && t.server.is(server) && (best == nil || t.end.After(best.end)) {
			best = t
		}
	}
	return best
}

// cacheName returns the name of the ticket cache, as kinit determines it.
func (c *Client) cacheName() string {
	uid := strconv.Itoa(os.Getuid())
	expand := strings.NewReplacer("%{uid}", uid, "%{USERID}", uid, "%{euid}",
		strconv.Itoa(os.Geteuid()), "%{TEMP}", os.TempDir(), "%{username}", os.Getenv("USER"))
	return cmp.Or(c.login.TicketCache, os.Getenv("KRB5CCNAME"),
		expand.Replace(c.profile.Default("default_ccache_name")), "/tmp/krb5cc_"+uid)
}

// readCache reads the ticket cache. In a collection, it prefers the cache of the client's principal
// to the primary one.
func (c *Client) readCache() (*ticketCache, error) {
	name := c.cacheName()
	kind, path, typed := strings.Cut(name, ":")
	switch {
	case !typed || len(kind) == 1 || strings.Contains(kind, "/"):
		return c.readCacheFile(name)
	case kind == "FILE" || kind == "DIR" && strings.HasPrefix(path, ":"):
		return c.readCacheFile(strings.TrimPrefix(path, ":"))
	case kind != "DIR":
		return nil, fmt.Errorf("ticket cache %s: %w: set KRB5CCNAME=FILE:/tmp/krb5cc_%d and run "+
			"kinit again, or use a keytab", name, errCacheType, os.Getuid())
	}
	// Without a file named primary, the primary cache is tkt.
	primary, _ := c.readFile(filepath.Join(path, "primary"))
	file := cmp.Or(strings.TrimSpace(string(primary)), "tkt")
	found, err := c.readCacheFile(filepath.Join(path, file))
	self := c.self()
	if self.realm == "" || err == nil && found.owner.is(self) {
		return found, err
	}
	var names []string
	if dir, err := c.open(path); err == nil { // An unreadable directory has already caused an error.
		names, _ = dir.Readdirnames(-1)
		dir.Close()
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "tkt") {
			continue
		}
		other, err := c.readCacheFile(filepath.Join(path, name))
		if err == nil && other.owner.is(self) {
			return other, nil
		}
	}
	return found, err
}

func (c *Client) readFile(path string) ([]byte, error) {
	file, err := c.open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxCacheBytes))
}

func (c *Client) readCacheFile(path string) (*ticketCache, error) {
	data, err := c.readFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("ticket cache %s does not exist: run kinit, or use a keytab", path)
	} else if err != nil {
		return nil, fmt.Errorf("read the ticket cache: %w", err)
	}
	found, err := contained(func() (*ticketCache, error) { return parseCache(data) })
	if err != nil {
		return nil, fmt.Errorf("%s is not a ticket cache (%w): run kinit", path, err)
	}
	found.path = path
	return found, nil
}

// parseCache reads versions 3 and 4 of MIT's file format. It ignores an incomplete last entry,
// which another program may be appending. gokrb5's parser panics on one, and allocates whatever a
// corrupt count demands.
func parseCache(data []byte) (*ticketCache, error) {
	r := &cacheReader{rest: data}
	version := r.number(2)
	if version != 0x503 && version != 0x504 {
		return nil, errors.New("unknown format")
	}
	if version == 0x504 {
		r.take(r.number(2))
	}
	found := &ticketCache{owner: r.principal()}
	if r.short || found.owner.realm == "" || len(found.owner.NameString) == 0 {
		return nil, errors.New("no principal")
	}
	for len(r.rest) > 0 {
		t := &ticket{client: r.principal(), server: r.principal()}
		if version == 0x503 {
			r.take(2) // The encryption type is repeated.
		}
		t.key.KeyType, t.key.KeyValue = int32(r.number(2)), r.data()
		start := max(r.number(4), r.number(4)) // the times of authentication and of validity
		end := r.number(4)
		t.end, t.renewTill = time.Unix(end, 0), time.Unix(r.number(4), 0)
		t.renewAt = time.Unix((start+end)/2, 0)
		r.take(5)     // the user-to-user marker and the flags
		for range 2 { // addresses and authorization data
			for n := r.number(4); n > 0 && !r.short; n-- {
				r.take(2)
				r.data()
			}
		}
		sealed := r.data()
		r.data()
		// Entries that hold configuration have no ticket.
		if !r.short && t.sealed.Unmarshal(sealed) == nil {
			t.server.realm = cmp.Or(t.server.realm, t.sealed.Realm)
			found.tickets = append(found.tickets, t)
		}
	}
	return found, nil
}

// cacheReader returns zero values once the data has ended.
type cacheReader struct {
	rest  []byte
	short bool
}

func (r *cacheReader) take(n int64) (taken []byte) {
	if n > int64(len(r.rest)) {
		r.rest, r.short = nil, true
		return nil
	}
	taken, r.rest = r.rest[:n], r.rest[n:]
	return taken
}

// number reads an unsigned big-endian integer.
func (r *cacheReader) number(size int64) int64 {
	var padded [8]byte
	copy(padded[8-size:], r.take(size))
	return int64(binary.BigEndian.Uint64(padded[:]))
}

func (r *cacheReader) data() []byte { return r.take(r.number(4)) }

func (r *cacheReader) principal() (p principal) {
	p.NameType = int32(r.number(4))
	parts := r.number(4)
	p.realm = string(r.data())
	for ; parts > 0 && !r.short; parts-- {
		p.NameString = append(p.NameString, string(r.data()))
	}
	return p
}
