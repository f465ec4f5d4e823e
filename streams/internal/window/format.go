package window

import (
	"odradek/client/manifest"
	"odradek/streams/internal/flow"
)

// Format describes the store of an aggregation with these codecs.
func (s *Spec) Format(key, value any) manifest.Format {
	f := manifest.Format{Key: flow.CodecName(key, true), Value: flow.CodecName(value, false),
		Fields: flow.Fields(value), Emit: "on update", Grace: s.Grace, Retention: s.Retention}
	switch s.Kind {
	case Sliding:
		f.Kind, f.Size = manifest.Sliding, s.Size
	case Session:
		f.Kind, f.Gap = manifest.Sessions, s.Size
	default:
		f.Kind, f.Size, f.Advance = manifest.TimeWindows, s.Size, s.Advance
	}
	if s.Calendar.IsSet() {
		// A field of its own would be lost when an earlier release rewrites the manifest.
		f.Kind = "calendar windows of " + s.Calendar.String()
	}
	if s.EmitOnClose {
		f.Emit = "on close"
	}
	return f
}

// Format describes the store of a join with these codecs.
func (s *JoinSpec) Format(key, left, right any) manifest.Format {
	f := manifest.Format{Kind: manifest.JoinWindows, Key: flow.CodecName(key, true),
		Value:  flow.CodecName(left, false) + " and " + flow.CodecName(right, false),
		Fields: flow.Fields(left, right),
		Before: s.Reach[Right], After: s.Reach[Left], Emit: "inner join", Grace: s.Grace}
	if s.Outer[Right] {
		f.Emit = "outer join"
	} else if s.Outer[Left] {
		f.Emit = "left join"
	}
	return f
}
