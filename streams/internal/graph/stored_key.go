package graph

// StoredKey returns the key under which the store keeps a record of its changelog. Other programs
// write the topic of a global store, so its keys are converted to the spelling that lookups use.
func (s *Store) StoredKey(key []byte) []byte {
	if schema, ok := s.Schema.(interface{ NormalizeKey([]byte) []byte }); ok && s.Global {
		return schema.NormalizeKey(key)
	}
	return key
}
