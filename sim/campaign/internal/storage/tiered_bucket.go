package storage

import (
	"bytes"
	"path"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/simobjects"
)

// rule is an invariant; see docs/reference/simulation-rules.md.
type rule struct{ name, expected string }

var (
	// Rule O-Content: A segment's aborted transactions match the markers, and reading a corrupt object
	// fails.
	ruleContent = rule{"O-Content", "Remote records equal the committed, stable log."}
	// Rule O-Contiguous: A manifest's objects are not overwritten or deleted before the topic is
	// purged.
	ruleContiguous = rule{"O-Contiguous", "A manifest has no gap, and all its objects exist."}
	// Rule O-Fenced: No topic is written to a store that ignores conditions.
	ruleFenced = rule{"O-Fenced", "A manifest's writer and offsets never decrease."}
	// Rule O-Covered: The bucket has everything that the replica has offloaded, in the same leader
	// epoch.
	ruleCovered = rule{"O-Covered", "A replica can read every offset from its log start."}
	// Rule O-Retention: A manifest drops only offsets below the log start offset of every ISR member.
	ruleRetention = rule{"O-Retention", "Records are removed only as the settings demand."}
	ruleBootstrap = rule{"O-Bootstrap", "All replicas have the same producer state."}
	// Limit of O-Bounded: The number of cache files is checked, but not the cache's bytes or
	// memory.
	ruleBounded = rule{"O-Bounded", "The cache, responses and requests stay within their limits."}
	// Rule O-Restore: A read_committed consumer gets exactly the committed records, and each
	// transaction has a marker. No earlier leader writes the manifest again.
	ruleRestore = rule{"O-Restore", "A restore yields exactly the claimed manifests."}
	ruleRepair  = rule{"O-Repair", "A lost object costs only its own records."}
	// Rule OL-Converges: Within 5 minutes, orphans and deleted topics also disappear, and requests
	// stop.
	ruleConverges = rule{"OL-Converges", "Without faults, uploads and deletions catch up."}
)

func (w *Tiered) fail(r rule, who, format string, args ...any) {
	w.run.Violation(r.name, r.expected, who, format, args...)
}

// stored is a partition's state in the bucket.
type stored struct {
	*remote.Manifest
	// segments are the manifest's segments, and live holds their keys and those of its pages.
	segments []remote.Entry
	live     map[string]bool
	// outcomes holds what the trailers say about each producer's open transaction.
	outcomes map[kafka.ProducerID]outcome
}

// onChange checks a change of the bucket.
func (w *Tiered) onChange(c simobjects.Change) {
	dir, last := path.Split(c.Key)
	_, immutable := remote.ParseName(last)
	if c.New != nil && w.run.World.Now().Since(w.sent[c.Key]) > time.Second {
		w.late[c.Key] = true
	}
	switch {
	case !strings.HasPrefix(c.Key, remote.TopicsPrefix):
	case w.run.Bucket.IgnoresConditions:
		w.fail(ruleFenced, c.Node, "it writes %s to a store that ignores conditions", c.Key)
	case last == "topic":
		w.checkTopic(c)
	case last == "manifest" && c.New != nil:
		w.checkManifest(dir, c)
	case immutable && c.Old != nil && c.New != nil && !bytes.Equal(c.Old, c.New):
		w.fail(ruleContiguous, c.Node, "it overwrites %s", c.Key)
	case c.New != nil || w.partitions[dir] == nil || immutable && !w.partitions[dir].live[c.Key]:
	case w.topic(dir).State == remote.Purging:
		delete(w.partitions, dir)
	default:
		w.fail(ruleContiguous, c.Node, "it deletes %s, which is in use", c.Key)
	}
}

// topic returns the topic object above a key, or the zero Topic.
func (w *Tiered) topic(key string) (topic remote.Topic) {
	key = remote.TopicKey(key[:len(remote.TopicPrefix(kafka.TopicID{}))])
	_ = remote.DecodeDocument(key, w.run.Bucket.Peek(key), &topic) // checkTopic reports errors
	return topic
}

// checkTopic checks that only a topic that was deleted or untiered loses its directory.
func (w *Tiered) checkTopic(c simobjects.Change) {
	topic := w.topic(c.Key)
	if c.New == nil || topic.State == remote.Live || topic.Name == shape.SwitchedTopic {
		return
	}
	if topic.State == "" {
		w.fail(ruleContiguous, c.Node, "it writes %s, which cannot be decoded", c.Key)
	}
	if t := w.run.Ledger.ByID[kafka.TopicID(topic.ID)]; t != nil && !t.Temporary {
		w.fail(ruleRetention, c.Node, "it marks the existing topic %s as %s", topic.Name, topic.State)
	}
}

// checkManifest checks a commit against its predecessor.
func (w *Tiered) checkManifest(dir string, c simobjects.Change) {
	was, now := w.partitions[dir], &stored{Manifest: new(remote.Manifest), live: map[string]bool{}}
	if err := remote.DecodeDocument(c.Key, c.New, now.Manifest); err != nil {
		w.fail(ruleContiguous, c.Node, "it writes %s: %v", c.Key, err)
		return
	}
	if was == nil {
		was = &stored{Manifest: new(remote.Manifest), outcomes: map[kafka.ProducerID]outcome{}}
	}
	if w.topic(dir).State == remote.Purging {
		delete(w.partitions, dir) // its objects may be gone
		return
	}
	if now.Writer.Compare(was.Writer) < 0 || now.Start < was.Start || now.End < was.End {
		w.fail(ruleFenced, c.Node, "%s had offsets %d to %d by %+v, and now has %d to %d by %+v", c.Key,
			was.Start, was.End, was.Writer, now.Start, now.End, now.Writer)
	}
	w.restorer.onCommit(c.Node, was, now)
	if now.Start > was.End {
		clear(was.outcomes) // their markers may have been deleted before an upload
	}
	now.outcomes, w.partitions[dir] = was.outcomes, now
	w.expand(c.Node, was, now, now.Entries)
	end := now.Start
	checked := was.End // a merge or a rewrite goes back
	for i, e := range now.segments {
		if e.Base > end || i > 0 && e.Base < end {
			w.fail(ruleContiguous, c.Node, "%s continues at %d with %v", c.Key, end, e.Name)
		}
		if end = e.End; !was.live[now.Key(e.Name)] {
			w.checkSegment(c.Node, now, e, e.Base == checked)
			checked = e.End
		}
	}
	if checked < now.End {
		clear(now.outcomes) // they are those of a repaired segment, which the next one does not follow
	}
	if end != now.End {
		w.fail(ruleContiguous, c.Node, "%s ends at %d, but its segments at %d", c.Key, now.End, end)
	}
	if now.Start > was.Start {
		w.checkTrim(c.Node, now)
	}
}

// expand adds entries to a partition's segments and live objects.
func (w *Tiered) expand(who string, was, s *stored, entries []remote.Entry) {
	for _, e := range entries {
		key := s.Key(e.Name)
		data := w.run.Bucket.Peek(key)
		if s.live[key] = true; data == nil && !was.live[key] {
			w.fail(ruleContiguous, who, "it commits a manifest that refers to the missing %s", key)
		} else if e.Level == 0 {
			s.segments = append(s.segments, e)
			continue
		}
		if w.pages[key] == nil {
			var page []remote.Entry
			_ = remote.DecodeDocument(key, data, &page) // an error leaves a gap
			w.pages[key] = page
		}
		w.expand(who, was, s, w.pages[key])
	}
}
