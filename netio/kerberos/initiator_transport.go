package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
)

const (
	// kdcTimeout bounds one request to all the KDCs of a realm.
	kdcTimeout = 10 * time.Second
	// stagger is how long an endpoint may be silent before the next one is tried as well.
	stagger = 500 * time.Millisecond
	// maxReplyBytes is far above the largest tickets, which list Active Directory groups.
	maxReplyBytes = 1 << 20
)

// resolver is the part of net.Resolver that finds KDCs and the names of brokers.
type resolver interface {
	LookupHost(ctx context.Context, host string) ([]string, error)
	LookupAddr(ctx context.Context, address string) ([]string, error)
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

type endpoint struct{ network, address string }

// send returns the reply of one of the realm's KDCs. An error reply becomes a *rejection.
func (c *Client) send(ctx context.Context, realm string, request []byte) ([]byte, error) {
	reply, err := paced(ctx, c, "realm "+realm, func() ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, kdcTimeout)
		defer cancel()
		endpoints, err := c.endpoints(ctx, realm, len(request))
		if err != nil {
			return nil, err
		}
		reply, from, err := firstReply(ctx, endpoints, request)
		if err != nil {
			return nil, fmt.Errorf("%w for realm %s (%v): check that the KDC is running, and its "+
				"address in %s", ErrUnreachable, realm, err, c.profile.Name)
		}
		c.responsive[realm] = from
		return reply, nil
	})
	if err != nil {
		return nil, err
	}
	return reply, rejectionIn(reply)
}

// rejectionIn returns the error that a reply contains, if any.
func rejectionIn(reply []byte) error {
	var r rejection
	if r.message.Unmarshal(reply) != nil {
		return nil
	}
	return &r
}

// endpoints returns the KDCs of a realm in the order in which to try them.
func (c *Client) endpoints(ctx context.Context, realm string, size int) (all []endpoint, _ error) {
	var listed []string
	for _, r := range c.conf.Realms {
		if r.Realm == realm {
			listed = r.KDC
		}
	}
	networks := []string{"udp", "tcp"}
	if size > c.conf.LibDefaults.UDPPreferenceLimit {
		networks = networks[1:]
	}
	for _, network := range networks {
		for _, address := range listed {
			if !strings.Contains(address, "://") {
				all = append(all, endpoint{network, address})
			}
		}
		if len(listed) == 0 && c.conf.LibDefaults.DNSLookupKDC {
			// A failed lookup is reported below, unless the other network has records.
			_, records, _ := c.resolver.LookupSRV(ctx, "kerberos", network, realm+".")
			for _, record := range records {
				all = append(all,
					endpoint{network, net.JoinHostPort(record.Target, strconv.Itoa(int(record.Port)))})
			}
		}
	}
	if i := slices.Index(all, c.responsive[realm]); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	switch {
	case len(all) > 0:
		return all, nil
	case len(listed) > 0:
		return nil, fmt.Errorf("realm %s has only HTTPS proxies, which are not supported: add "+
			"kdc = HOST to it in %s", realm, c.profile.Name)
	}
	return nil, fmt.Errorf("%w for realm %s, because none was found: add the realm with kdc = HOST "+
		"to [realms] in %s", ErrUnreachable, realm, c.profile.Name)
}

// firstReply tries the endpoints in order. A silent one delays the next only briefly, and can still
// win if it is merely slow.
func firstReply(
	ctx context.Context, endpoints []endpoint, request []byte,
) (reply []byte, from endpoint, err error) {
	type result struct {
		from  endpoint
		reply []byte
		err   error
	}
	var attempts sync.WaitGroup
	defer attempts.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, len(endpoints))
	for started, failed := 0, 0; failed < len(endpoints); {
		if started < len(endpoints) {
			to := endpoints[started]
			started++
			attempts.Go(func() {
				reply, err := contained(func() ([]byte, error) { return to.exchange(ctx, request) })
				results <- result{to, reply, err}
			})
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.reply, r.from, nil
			}
			if failed++; ctx.Err() == nil || err == nil {
				err = r.err
			}
		case <-time.After(stagger):
		}
	}
	return nil, from, err
}

func (e endpoint) exchange(ctx context.Context, request []byte) ([]byte, error) {
	conn, err := new(net.Dialer).DialContext(ctx, e.network, e.address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	roundTrip := overUDP
	if e.network == "tcp" {
		roundTrip = overTCP
	}
	reply, err := roundTrip(conn, request)
	if err != nil {
		return nil, err
	}
	// Neither error is the realm's verdict: TCP or another KDC may succeed.
	if err := rejectionIn(reply); rejectedWith(err, errorcode.KRB_ERR_RESPONSE_TOO_BIG,
		errorcode.KDC_ERR_SVC_UNAVAILABLE) {
		return nil, fmt.Errorf("%s: %w", e.address, err)
	}
	return reply, nil
}

func overUDP(conn net.Conn, request []byte) ([]byte, error) {
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	reply := make([]byte, 64<<10)
	n, err := conn.Read(reply)
	return reply[:n], err
}

func overTCP(conn net.Conn, request []byte) ([]byte, error) {
	prefix := binary.BigEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := conn.Write(slices.Concat(prefix, request)); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(conn, prefix); err != nil {
		return nil, fmt.Errorf("%s: %w", conn.RemoteAddr(), err)
	}
	size := binary.BigEndian.Uint32(prefix)
	if size > maxReplyBytes {
		return nil, errors.New(conn.RemoteAddr().String() + " is not a KDC")
	}
	reply := make([]byte, size)
	_, err := io.ReadFull(conn, reply)
	return reply, err
}
