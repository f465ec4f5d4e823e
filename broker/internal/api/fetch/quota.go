package fetch

import (
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/wire"
)

// Under a quota, a response is limited to the bytes that the quota allows in one sample window, and
// the connection is then muted for the throttle time. A new connection gets no records until the
// client's remaining throttle time has passed, so reconnecting does not bypass the quota.

// bucket returns the quota bucket to charge for the response, or nil.
func (f *fetch) bucket() *quota.Bucket {
	connection := f.ticket.Session
	if !f.handler.quotas.Rules.Has(quota.Fetch) {
		return nil
	}
	if f.request.ReplicaID >= 0 && connection.MayActAsNode() {
		return nil
	}
	return connection.Bucket(quota.Fetch, f.raw.Caller)
}

// rejectThrottled responds without records to a fetch that was not admitted.
func (f *fetch) rejectThrottled() waitReason {
	if f.request.SessionEpoch > 0 {
		return f.reject(kafka.ErrFetchSessionIDNotFound) // the client starts over with a full fetch
	}
	return f.reject(kafka.None)
}

// throttle charges the encoded response to the quota and writes the throttle time into it.
func (f *fetch) throttle() {
	connection := f.ticket.Session
	frame := f.handler.sessions.Scratch
	bucket := f.bucket()
	if bucket != nil && !connection.Closed {
		bytes := int64(len(frame))
		for _, splice := range f.reply.splices {
			bytes += f.entries[splice.Partition].outcome.bytes()
		}
		connection.Charge(bucket, bytes)
	}
	if millis := connection.ThrottleMillis(); millis > 0 {
		wire.SetFetchThrottle(frame, f.raw.Header.Version, millis)
	}
}
