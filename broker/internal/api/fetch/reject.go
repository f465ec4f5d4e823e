package fetch

import "odradek/core/kafka"

// These functions end a fetch while it is opening, before it has read anything.

// disconnect closes the connection of a malformed request.
func (f *fetch) disconnect() waitReason {
	ticket := f.ticket
	f.handler.recycleFetch(f)
	ticket.Disconnect()
	return finished
}

// reject responds with a top-level error and no partitions.
func (f *fetch) reject(code kafka.ErrorCode) waitReason {
	f.reply.response.Reset()
	f.reply.response.Error = code
	return f.send(inline{})
}

// rejectEach is like reject, but versions without topic IDs also get the error on each partition.
// It does not use the fetch session.
func (f *fetch) rejectEach(r runner, code kafka.ErrorCode) waitReason {
	if f.hasTopicIDs() {
		return f.reject(code)
	}
	f.listRequest(r)
	for i := range f.entries {
		f.entries[i].outcome = failedFetch(code)
		f.entries[i].outcome.unread = true
	}
	f.buildResponse(r)
	f.reply.response.Error = code
	return f.send(r)
}
