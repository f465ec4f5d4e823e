package wire

import "unicode/utf8"

// A shape describes the wire layout of a request body for all versions, in just enough detail to
// skip over each field. A request is checked against its shape before kmsg decodes it.
//
// The check is needed because kmsg, a client library, trusts two counts in its input. First, kmsg
// accepts any array length up to the number of remaining bytes, although it may allocate 100 bytes
// per element. Second, it loops over the declared number of tagged fields even after the input
// ends, so a five-byte count can keep it busy for minutes.
type shape []field

// field describes one field of a request. It is present from version since to version until,
// inclusive.
type field struct {
	kind         fieldKind
	bytes        int
	since, until int16
	// nullable applies to arrays and bytes. kmsg checks the nullability of strings itself.
	nullable bool
	of       shape
}

type fieldKind uint8

const (
	// fixedField takes a fixed number of bytes.
	fixedField fieldKind = iota
	// textField is a string, which may be null.
	textField
	// bytesField is a byte array. kmsg would decode a forbidden null as empty, so the walker rejects
	// it.
	bytesField
	// listField is an array of primitive values, which have no tags.
	listField
	// structsField is an array of structs, each ending with its tags.
	structsField
	// optionField is a nullable struct: a marker byte, then the struct unless the byte is -1.
	optionField
	// structField is a struct with its tags.
	structField
)

// lastVersion is the until value of a field that has not been removed.
const lastVersion = 1<<15 - 1

// Limits for requests that kmsg decodes. Together they bound kmsg's allocations to a constant plus
// a copy of the frame; see TestKmsgAllocatesLittle.
const (
	// KmsgElementsMax limits the total number of array elements in a request. It exceeds the number of
	// partitions or configuration keys that one broker holds.
	KmsgElementsMax = 1 << 18
	// UnknownTagsMax limits the tagged fields in a request, because kmsg stores each unknown one in a
	// map. Real clients send no unknown tags.
	UnknownTagsMax = 1 << 10
)

func fixed(bytes int) field {
	return field{kind: fixedField, bytes: bytes, until: lastVersion}
}

func text() field { return field{kind: textField, until: lastVersion} }

func blob() field { return field{kind: bytesField, until: lastVersion} }

func list(element field) field {
	return field{kind: listField, until: lastVersion, of: shape{element}}
}

func structs(fields ...field) field {
	return field{kind: structsField, until: lastVersion, of: fields}
}

func option(fields ...field) field {
	return field{kind: optionField, until: lastVersion, of: fields}
}

func inner(fields ...field) field {
	return field{kind: structField, until: lastVersion, of: fields}
}

func orNull(f field) field {
	f.nullable = true
	return f
}

func since(version int16, f field) field {
	f.since = version
	return f
}

func until(version int16, f field) field {
	f.until = version
	return f
}

// shapes is indexed by API key. Fields are in wire order; see Kafka's message definitions for their
// names.
//
//tidy:allow package-variable a read-only table
var shapes = [...]shape{
	KeyListOffsets: {
		fixed(4), since(2, fixed(1)),
		structs(text(), structs(fixed(4), since(4, fixed(4)), fixed(8))),
		since(10, fixed(4)),
	},
	KeyMetadata: {
		until(0, structs(text())),
		since(1, orNull(structs(since(10, fixed(16)), text()))),
		since(4, fixed(1)), since(8, until(10, fixed(1))), since(8, fixed(1)),
	},
	KeyOffsetCommit: {
		text(), fixed(4), text(), since(7, text()), until(4, fixed(8)),
		structs(until(9, text()), since(10, fixed(16)),
			structs(fixed(4), fixed(8), since(6, fixed(4)), text())),
	},
	KeyOffsetFetch: {
		until(7, text()), until(1, structs(text(), list(fixed(4)))),
		since(2, until(7, orNull(structs(text(), list(fixed(4)))))),
		since(8, structs(text(), since(9, text()), since(9, fixed(4)),
			orNull(structs(until(9, text()), since(10, fixed(16)), list(fixed(4)))))),
		since(7, fixed(1)),
	},
	KeyFindCoordinator: {
		until(3, text()), since(1, fixed(1)), since(4, list(text())),
	},
	KeyJoinGroup: {
		text(), fixed(4), since(1, fixed(4)), text(), since(5, text()), text(),
		structs(text(), blob()), since(8, text()),
	},
	KeyHeartbeat: {
		text(), fixed(4), text(), since(3, text()),
	},
	KeyLeaveGroup: {
		text(), until(2, text()), since(3, structs(text(), text(), since(5, text()))),
	},
	KeySyncGroup: {
		text(), fixed(4), text(), since(3, text()), since(5, text()), since(5, text()),
		structs(text(), blob()),
	},
	KeyDescribeGroups: {
		list(text()), since(3, fixed(1)),
	},
	KeyListGroups: {
		since(4, list(text())), since(5, list(text())),
	},
	KeyAPIVersions: {
		since(3, text()), since(3, text()), since(5, text()), since(5, fixed(4)),
	},
	KeyCreateTopics: {
		structs(text(), fixed(4), fixed(2),
			structs(fixed(4), list(fixed(4))), structs(text(), text())),
		fixed(4), since(1, fixed(1)),
	},
	KeyDeleteTopics: {
		until(5, list(text())), since(6, structs(text(), fixed(16))), fixed(4),
	},
	KeyDeleteRecords: {
		structs(text(), structs(fixed(4), fixed(8))), fixed(4),
	},
	KeyInitProducerID: {
		text(), fixed(4), since(3, fixed(8)), since(3, fixed(2)),
	},
	KeyOffsetForLeaderEpoch: {
		since(3, fixed(4)),
		structs(text(), structs(fixed(4), since(2, fixed(4)), fixed(4))),
	},
	KeyAddPartitionsToTxn: {
		until(3, text()), until(3, fixed(8)), until(3, fixed(2)),
		until(3, structs(text(), list(fixed(4)))),
		since(4, structs(text(), fixed(8), fixed(2), fixed(1), structs(text(), list(fixed(4))))),
	},
	KeyAddOffsetsToTxn: {
		text(), fixed(8), fixed(2), text(),
	},
	KeyEndTxn: {
		text(), fixed(8), fixed(2), fixed(1),
	},
	KeyTxnOffsetCommit: {
		text(), text(), fixed(8), fixed(2), since(3, fixed(4)), since(3, text()), since(3, text()),
		structs(until(5, text()), since(6, fixed(16)),
			structs(fixed(4), fixed(8), since(2, fixed(4)), text())),
	},
	KeyWriteTxnMarkers: {
		structs(fixed(8), fixed(2), fixed(1), structs(text(), list(fixed(4))), fixed(4),
			since(2, fixed(1))),
	},
	KeyDescribeACLs: {
		fixed(1), text(), since(1, fixed(1)), text(), text(), fixed(1), fixed(1),
	},
	KeyCreateACLs: {
		structs(fixed(1), text(), since(1, fixed(1)), text(), text(), fixed(1), fixed(1)),
	},
	KeyDeleteACLs: {
		structs(fixed(1), text(), since(1, fixed(1)), text(), text(), fixed(1), fixed(1)),
	},
	KeyDescribeConfigs: {
		structs(fixed(1), text(), orNull(list(text()))), since(1, fixed(1)), since(3, fixed(1)),
	},
	KeyAlterConfigs: {
		structs(fixed(1), text(), structs(text(), text())), fixed(1),
	},
	KeyAlterReplicaLogDirs: {
		structs(text(), structs(text(), list(fixed(4)))),
	},
	KeyDescribeLogDirs: {
		orNull(structs(text(), list(fixed(4)))),
	},
	KeyCreatePartitions: {
		structs(text(), fixed(4), orNull(structs(list(fixed(4))))), fixed(4), fixed(1),
	},
	KeySASLHandshake: {
		text(),
	},
	KeySASLAuthenticate: {
		blob(),
	},
	KeyCreateDelegationToken: {
		since(3, text()), since(3, text()), structs(text(), text()), fixed(8),
	},
	KeyRenewDelegationToken: {
		blob(), fixed(8),
	},
	KeyExpireDelegationToken: {
		blob(), fixed(8),
	},
	KeyDescribeDelegationToken: {
		orNull(structs(text(), text())),
	},
	KeyDeleteGroups: {
		list(text()),
	},
	KeyElectLeaders: {
		since(1, fixed(1)), orNull(structs(text(), list(fixed(4)))), fixed(4),
	},
	KeyIncrementalAlterConfigs: {
		structs(fixed(1), text(), structs(text(), fixed(1), text())), fixed(1),
	},
	KeyAlterPartitionReassignments: {
		fixed(4), since(1, fixed(1)),
		structs(text(), structs(fixed(4), orNull(list(fixed(4))))),
	},
	KeyListPartitionReassignments: {
		fixed(4), orNull(structs(text(), list(fixed(4)))),
	},
	KeyOffsetDelete: {
		text(), structs(text(), structs(fixed(4))),
	},
	KeyDescribeClientQuotas: {
		structs(text(), fixed(1), text()), fixed(1),
	},
	KeyAlterClientQuotas: {
		structs(structs(text(), text()), structs(text(), fixed(8), fixed(1))), fixed(1),
	},
	KeyDescribeUserSCRAMCredentials: {
		orNull(structs(text())),
	},
	KeyAlterUserSCRAMCredentials: {
		structs(text(), fixed(1)), structs(text(), fixed(1), fixed(4), blob(), blob()),
	},
	KeyVote: {
		text(), since(1, fixed(4)),
		structs(text(), structs(fixed(4), fixed(4), fixed(4), since(1, fixed(16)),
			since(1, fixed(16)), fixed(4), fixed(8), since(2, fixed(1)))),
	},
	KeyBeginQuorumEpoch: {
		text(), since(1, fixed(4)),
		structs(text(), structs(fixed(4), since(1, fixed(16)), fixed(4), fixed(4))),
		since(1, structs(text(), text(), fixed(2))),
	},
	KeyEndQuorumEpoch: {
		text(),
		structs(text(), structs(fixed(4), fixed(4), fixed(4), until(0, list(fixed(4))),
			since(1, structs(fixed(4), fixed(16))))),
		since(1, structs(text(), text(), fixed(2))),
	},
	KeyAlterPartition: {
		fixed(4), fixed(8),
		structs(since(2, fixed(16)), structs(fixed(4), fixed(4), until(2, list(fixed(4))),
			since(3, structs(fixed(4), fixed(8))), fixed(1), fixed(4))),
	},
	KeyEnvelope: {
		blob(), orNull(blob()), blob(),
	},
	KeyFetchSnapshot: {
		fixed(4), fixed(4),
		structs(text(), structs(fixed(4), fixed(4), inner(fixed(8), fixed(4)), fixed(8))),
	},
	KeyBrokerRegistration: {
		fixed(4), text(), fixed(16), structs(text(), text(), fixed(2), fixed(2)),
		structs(text(), fixed(2), fixed(2)), text(), since(1, fixed(1)),
		since(2, list(fixed(16))), since(3, fixed(8)),
	},
	KeyBrokerHeartbeat: {
		fixed(4), fixed(8), fixed(8), fixed(1), fixed(1),
	},
	KeyAllocateProducerIDs: {
		fixed(4), fixed(8),
	},
	KeyAssignReplicasToDirs: {
		fixed(4), fixed(8), structs(fixed(16), structs(fixed(16), structs(fixed(4)))),
	},
	KeyDescribeQuorum: {
		structs(text(), structs(fixed(4))),
	},
	KeyUpdateFeatures: {
		fixed(4), structs(text(), fixed(2), fixed(1)), since(1, fixed(1)),
	},
	KeyDescribeCluster: {
		fixed(1), since(1, fixed(1)), since(2, fixed(1)),
	},
	KeyDescribeProducers: {
		structs(text(), list(fixed(4))),
	},
	KeyUnregisterBroker: {
		fixed(4),
	},
	KeyUnregisterController: {
		fixed(4),
	},
	KeyDescribeTransactions: {
		list(text()),
	},
	KeyListTransactions: {
		list(text()), list(fixed(8)), since(1, fixed(8)), since(2, text()),
	},
	KeyConsumerGroupHeartbeat: {
		text(), text(), fixed(4), text(), text(), fixed(4), orNull(list(text())),
		since(1, text()), text(), orNull(structs(fixed(16), list(fixed(4)))),
	},
	KeyConsumerGroupDescribe: {
		list(text()), fixed(1),
	},
	KeyControllerRegistration: {
		fixed(4), fixed(16), fixed(1), structs(text(), text(), fixed(2), fixed(2)),
		structs(text(), fixed(2), fixed(2)),
	},
	KeyGetTelemetrySubscriptions: {
		fixed(16),
	},
	KeyPushTelemetry: {
		fixed(16), fixed(4), fixed(1), fixed(1), blob(),
	},
	KeyListConfigResources: {
		since(1, list(fixed(1))),
	},
	KeyDescribeTopicPartitions: {
		structs(text()), fixed(4), option(text(), fixed(4)),
	},
	KeyShareGroupHeartbeat: {
		text(), text(), fixed(4), text(), orNull(list(text())),
	},
	KeyShareGroupDescribe: {
		list(text()), fixed(1),
	},
	KeyShareFetch: {
		text(), text(), fixed(4), fixed(4), fixed(4), fixed(4), fixed(4), fixed(4),
		since(2, fixed(1)), since(2, fixed(1)),
		structs(fixed(16), structs(fixed(4), structs(fixed(8), fixed(8), list(fixed(1))))),
		structs(fixed(16), list(fixed(4))),
	},
	KeyShareAcknowledge: {
		text(), text(), fixed(4), since(2, fixed(1)),
		structs(fixed(16), structs(fixed(4), structs(fixed(8), fixed(8), list(fixed(1))))),
	},
	KeyAddRaftVoter: {
		text(), fixed(4), fixed(4), fixed(16), structs(text(), text(), fixed(2)),
		since(1, fixed(1)),
	},
	KeyRemoveRaftVoter: {
		text(), fixed(4), fixed(16),
	},
	KeyUpdateRaftVoter: {
		text(), fixed(4), fixed(4), fixed(16), structs(text(), text(), fixed(2)),
		inner(fixed(2), fixed(2)),
	},
	KeyInitializeShareGroupState: {
		text(), structs(fixed(16), structs(fixed(4), fixed(4), fixed(8))),
	},
	KeyReadShareGroupState: {
		text(), structs(fixed(16), structs(fixed(4), fixed(4))),
	},
	KeyWriteShareGroupState: {
		text(), structs(fixed(16), structs(fixed(4), fixed(4), fixed(4), fixed(8),
			since(1, fixed(4)), structs(fixed(8), fixed(8), fixed(1), fixed(2)))),
	},
	KeyDeleteShareGroupState: {
		text(), structs(fixed(16), structs(fixed(4))),
	},
	KeyReadShareGroupStateSummary: {
		text(), structs(fixed(16), structs(fixed(4), fixed(4))),
	},
	KeyStreamsGroupHeartbeat: {
		text(), text(), fixed(4), fixed(4), text(), text(), fixed(4),
		option(fixed(4), structs(text(), list(text()), list(text()), streamsTopics(), list(text()),
			streamsTopics(), structs(list(fixed(2)), list(fixed(2)), list(fixed(2))))),
		streamsTasks(), streamsTasks(), streamsTasks(), text(), option(text(), fixed(2)),
		orNull(structs(text(), text())), streamsOffsets(), streamsOffsets(), fixed(1),
	},
	KeyStreamsGroupDescribe: {
		list(text()), fixed(1), since(1, fixed(1)),
	},
	KeyStreamsGroupTopologyDescriptionUpdate: {
		text(), text(), fixed(4), inner(structs(text(), structs(streamsNode()...)),
			structs(inner(streamsNode()...), inner(streamsNode()...))),
	},
	KeyDescribeShareGroupOffsets: {
		structs(text(), orNull(structs(text(), list(fixed(4))))),
	},
	KeyAlterShareGroupOffsets: {
		text(), structs(text(), structs(fixed(4), fixed(8))),
	},
	KeyDeleteShareGroupOffsets: {
		text(), structs(text()),
	},
}

func streamsTopics() field { return structs(text(), fixed(4), fixed(2), structs(text(), text())) }

func streamsNode() shape {
	return shape{text(), fixed(1), list(text()), text(), list(text()), list(text())}
}

func streamsTasks() field { return orNull(structs(text(), list(fixed(4)))) }

func streamsOffsets() field { return orNull(structs(text(), fixed(4), fixed(8))) }

// walker checks one request against its shape.
type walker struct {
	reader
	version  int16
	flexible bool
	// elementsLeft is the remaining budget of array elements.
	elementsLeft int
	tags         int
	tooLarge     bool
	// rewritten is a copy of data[:copied] with its strings converted to valid UTF-8. It stays empty
	// until a string needs converting.
	rewritten []byte
	copied    int
}

// walk checks body and returns it without trailing bytes, or returns ErrMalformed or ErrTooLarge.
// The result aliases body, with no allocation, unless a string is not valid UTF-8; see DecodeText.
func (s shape) walk(version int16, flexible bool, body []byte, elements int) ([]byte, error) {
	w := walker{reader: reader{data: body}, version: version, flexible: flexible,
		elementsLeft: elements}
	w.object(s)
	switch {
	case w.tooLarge:
		return nil, ErrTooLarge
	case w.failed:
		return nil, ErrMalformed
	case w.copied > 0:
		return append(w.rewritten, body[w.copied:w.at]...), nil
	}
	return body[:w.at], nil
}

// object walks over a struct: its fields, then its tags.
func (w *walker) object(fields shape) {
	for i := range fields {
		if f := &fields[i]; f.since <= w.version && w.version <= f.until {
			w.field(f)
		}
	}
	if w.flexible {
		w.unknownTags()
	}
}

// field walks over one field. The recursion depth is bounded by the shape, not by the input.
func (w *walker) field(f *field) {
	switch f.kind {
	case fixedField:
		w.span(f.bytes)
	case textField:
		w.text()
	case bytesField:
		length := w.length(w.flexible)
		if length < 0 && f.nullable {
			length = 0
		}
		w.span(length)
	case optionField:
		if w.int8() != -1 && !w.failed {
			w.object(f.of)
		}
	case structField:
		w.object(f.of)
	case listField, structsField:
		w.array(f)
	}
}

// text walks over a nullable string, and rewrites it if it is not valid UTF-8.
func (w *walker) text() {
	from := w.at
	raw := w.nullable(w.textLength(w.flexible))
	if isASCII(raw) || utf8.Valid(raw) {
		return
	}
	if text := w.decoded(raw); !w.failed {
		w.rewritten = append(w.rewritten, w.data[w.copied:from]...)
		w.rewritten = appendText(w.rewritten, w.flexible, text)
		w.copied = w.at
	}
}

func (w *walker) array(f *field) {
	count := w.length(w.flexible)
	if count > w.left() || count < 0 && !f.nullable {
		w.fail()
		return
	}
	if w.elementsLeft -= max(count, 0); w.elementsLeft < 0 {
		w.tooLarge = true
		w.fail()
		return
	}
	for ; count > 0 && !w.failed; count-- {
		if f.kind == listField {
			w.field(&f.of[0])
		} else {
			w.object(f.of)
		}
	}
}

func (w *walker) unknownTags() {
	for count := w.uvarint(); count > 0 && !w.failed; count-- {
		w.tags++
		if w.tags > UnknownTagsMax {
			w.tooLarge = true
			w.fail()
			return
		}
		w.uvarint()
		w.span(int(w.uvarint()))
	}
}
