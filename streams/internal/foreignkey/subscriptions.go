package foreignkey

import (
	"encoding/binary"

	"odradek/streams/internal/store"
)

// Subscriptions indexes left rows by the right row that they reference. A value in
// the store is a message header, and a key is:
//
//	| foreign key length u32 | foreign key | 0x00 | primary key |
type Subscriptions struct {
	Store           *store.Store
	key, end, value []byte
}

// Apply adds the request's subscription for Subscribe, and removes it for Unsubscribe. A
// confirmation replaces no subscription, because the first release would discard its responses.
func (s *Subscriptions) Apply(foreignKey []byte, r Request, timestamp int64) {
	s.key = append(appendPrefix(s.key[:0], foreignKey, 0), r.PrimaryKey...)
	if r.Hash.IsConfirmation() {
		if _, _, found := s.Store.Get(s.key); found {
			return
		}
	}
	switch {
	case r.Action&Subscribe != 0:
		s.value = appendHeader(s.value[:0], 0, r.Subscriber)
		s.Store.Put(s.key, s.value, timestamp)
	case r.Action&Unsubscribe != 0:
		s.Store.Delete(s.key, timestamp)
	}
}

// Each visits the subscribers of foreignKey in the order of their primary keys.
// The visitor must not use s or retain primaryKey.
func (s *Subscriptions) Each(
	foreignKey []byte, visit func(primaryKey []byte, s Subscriber),
) (err error) {
	s.key, s.end = appendPrefix(s.key[:0], foreignKey, 0), appendPrefix(s.end[:0], foreignKey, 1)
	s.Store.Range(s.key, s.end, func(key, value []byte, _ int64) bool {
		var subscriber Subscriber
		if subscriber, err = parseHeader(value, 0); err == nil {
			visit(key[len(s.key):], subscriber)
		}
		return err == nil
	})
	return err
}

func appendPrefix(dst, foreignKey []byte, separator byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(foreignKey)))
	return append(append(dst, foreignKey...), separator)
}
