package table

import (
	"encoding/binary"

	"odradek/streams/internal/store"
)

// subscriptionIndex indexes left rows by the right row that they reference. A value in
// the store is a message header, and a key is:
//
//	| foreign key length u32 | foreign key | 0x00 | primary key |
type subscriptionIndex struct {
	Store           *store.Store
	key, end, value []byte
}

// Apply adds the request's subscription for actionSubscribe, and removes it for actionUnsubscribe.
func (s *subscriptionIndex) Apply(foreignKey []byte, r foreignRequest, timestamp int64) {
	s.key = append(appendSubscriptionPrefix(s.key[:0], foreignKey, 0), r.PrimaryKey...)
	switch {
	case r.Action&actionSubscribe != 0:
		s.value = appendHeader(s.value[:0], 0, r.foreignSubscriber)
		s.Store.Put(s.key, s.value, timestamp)
	case r.Action&actionUnsubscribe != 0:
		s.Store.Delete(s.key, timestamp)
	}
}

// Each visits the subscribers of foreignKey in the order of their primary keys.
// The visitor must not use s or retain primaryKey.
func (s *subscriptionIndex) Each(
	foreignKey []byte, visit func(primaryKey []byte, s foreignSubscriber),
) (err error) {
	s.key = appendSubscriptionPrefix(s.key[:0], foreignKey, 0)
	s.end = appendSubscriptionPrefix(s.end[:0], foreignKey, 1)
	s.Store.Range(s.key, s.end, func(key, value []byte, _ int64) bool {
		var subscriber foreignSubscriber
		if subscriber, err = parseHeader(value, 0); err == nil {
			visit(key[len(s.key):], subscriber)
		}
		return err == nil
	})
	return err
}

func appendSubscriptionPrefix(dst, foreignKey []byte, separator byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(foreignKey)))
	return append(append(dst, foreignKey...), separator)
}
