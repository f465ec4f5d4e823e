package fetch

import (
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/wire"
)

// admit applies quotas to a parsed fetch. It returns false if it has already responded.
//
// A response is limited to the bytes that the quota allows in one sample window, and the connection
// is then muted for the throttle time. A new connection gets no records until the client's
// remaining throttle time has passed, so reconnecting does not bypass the quota.
func (f *fetch) admit() bool {
	h, c := f.handler, f.ticket.Session
	c.ExemptNode(&f.raw, f.request.ReplicaID >= 0)
	b := f.bucket()
	if b == nil {
		return true
	}
	f.bytesMax = min(f.bytesMax, max(1, b.Rate.In(h.quotas.Window.Sample())))
	waited := c.NoteFetch()
	switch {
	case waited || b.Debt(h.World.Loop.Now()) < session.ThrottleMin:
		return true
	case f.request.SessionEpoch > 0:
		f.reject(kafka.ErrFetchSessionIDNotFound) // the client starts over with a full fetch
	default:
		f.reject(kafka.None)
	}
	return false
}

// bucket returns the quota bucket to charge for the response, or nil.
func (f *fetch) bucket() *quota.Bucket {
	c := f.ticket.Session
	if !f.handler.quotas.Rules.Has(quota.Fetch) || f.request.ReplicaID >= 0 && c.MayActAsNode() {
		return nil
	}
	return c.Bucket(quota.Fetch, f.raw.Caller)
}

// throttle charges the encoded response to the quota and writes the throttle time into it.
func (f *fetch) throttle() {
	h, c := f.handler, f.ticket.Session
	if b := f.bucket(); b != nil && !c.Closed {
		bytes := int64(len(h.sessions.Scratch))
		for _, splice := range f.splices {
			bytes += f.entries[splice.Partition].outcome.records.Length
		}
		c.Charge(b, bytes)
	}
	if millis := c.ThrottleMillis(); millis > 0 {
		wire.SetFetchThrottle(h.sessions.Scratch, f.raw.Header.Version, millis)
	}
}
