package streams

// From returns the stream of a topic's records. A topology reads each topic at most once.
func From[K, V any](
	t *Topology, topic string, key Codec[K], value Codec[V], options ...SourceOption[K, V],
) *Stream[K, V] {
	return addSource(t, t.builder.Topic(topic), givenCodecs(t, "From", key, value), options)
}

// FromPattern returns the stream of all topics whose whole name matches a regular expression, in
// the syntax of package regexp. The application finds new topics within 30 seconds and reads them
// from their beginning. A matching topic may be deleted; if it is recreated, it is a new topic.
// [Context.Source] returns a record's topic.
//
// The pattern never matches the application's internal topics, and must not match its other inputs
// or its outputs. Since the topics may have any partition counts, a stateful step repartitions the
// stream.
func FromPattern[K, V any](
	t *Topology, pattern string, key Codec[K], value Codec[V], options ...SourceOption[K, V],
) *Stream[K, V] {
	s := addSource(t, t.builder.Pattern(pattern), givenCodecs(t, "FromPattern", key, value), options)
	s.rekeyed = true
	return s
}
