package broker

import (
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/wire"
)

// chargeProduce counts a Produce when it arrives, not when it is answered: by then a client that
// pipelines would have had many more requests read.
func (s *session) chargeProduce(r *heldRequest) {
	if b := s.bucket(quota.Produce, r.caller); b != nil {
		s.charge(b, int64(len(r.frame.Payload)))
	}
}

// admit applies quotas to a fetch that was parsed, and reports false if it has answered it.
//
// A response is limited to one window of the quota, and paid for by the mute that follows it. A new
// connection has not waited for the debt of earlier ones, so it gets no records until that is paid.
func (f *fetch) admit() bool {
	s, c := f.shard, f.ticket.session
	c.exemptNode(&f.held, f.request.ReplicaID >= 0)
	b := f.bucket()
	if b == nil {
		return true
	}
	f.bytesMax = min(f.bytesMax, max(1, b.Rate.In(s.quotas.window.Sample())))
	waited := c.quota.fetchedBefore
	c.quota.fetchedBefore = true
	switch {
	case waited || b.Debt(s.world.Loop.Now()) < throttleMin:
		return true
	case f.request.SessionEpoch > 0:
		f.refuse(kafka.ErrFetchSessionIDNotFound) // the client starts over with a full fetch
	default:
		f.refuse(kafka.None)
	}
	return false
}

// bucket is what the response is charged to, or nil.
func (f *fetch) bucket() *quota.Bucket {
	c := f.ticket.session
	if !f.shard.quotas.rules.Has(quota.Fetch) || f.request.ReplicaID >= 0 && c.mayActAsNode() {
		return nil
	}
	return c.bucket(quota.Fetch, f.held.caller)
}

// throttle charges the response that scratch holds, and writes the throttle time into it.
func (f *fetch) throttle() {
	s, c := f.shard, f.ticket.session
	if b := f.bucket(); b != nil && !c.closed {
		bytes := int64(len(s.scratch))
		for _, splice := range f.splices {
			bytes += f.entries[splice.Partition].outcome.records.Length
		}
		c.charge(b, bytes)
	}
	if millis := c.quota.throttleMillis(); millis > 0 {
		wire.SetFetchThrottle(s.scratch, f.held.header.Version, millis)
	}
}
