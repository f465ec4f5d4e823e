package file

import (
	"fmt"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// inherit rewrites the receipts and the journal's offsets that predate a restore of the cluster, as
// if the topic had always had its current ID and the lost records had never been appended. Each is
// rewritten on its own, so a crash may leave either of them in its old form.
func (s *fileSink) inherit(offsets []connect.SinkOffset) error {
	journaled := map[connect.TopicPartition]*progress{}
	for i, p := range s.last.Offsets {
		journaled[p.partition()] = &s.last.Offsets[i]
	}
	var recovered []connect.SinkOffset
	for i := range offsets {
		o := &offsets[i]
		j := journaled[o.TopicPartition]
		inherited := j != nil && (s.translateProgress(*o, j) || s.mayLackReceipt(*o, *j))
		if r, _, ok := translateReceipt(*o, o.Metadata); ok {
			o.Metadata = r.encode()
		}
		if !inherited || (s.last.Connector != "" && s.last.Connector != s.task.Connector) {
			continue
		}
		s.last.Deployment = s.task.Deployment
		if recoverReceipt(o, *j) {
			recovered = append(recovered, *o)
		}
	}
	if len(recovered) == 0 {
		return nil
	}
	// Once the journal has the new ID, a missing receipt means that the offsets were reset.
	s.task.Logger.Info("the group has lost its last commits; continuing after the "+
		"file's last record", "file", s.path)
	return s.task.Commit(recovered)
}

// mayLackReceipt reports whether a recovery of __consumer_offsets may have lost the receipt of j.
func (s *fileSink) mayLackReceipt(o connect.SinkOffset, j progress) bool {
	return o.InDoubtEnd > 0 && s.last.Deployment == s.task.Deployment &&
		strings.HasPrefix(j.Token, tokenPrefix(o.TopicID))
}

// translateProgress rewrites j, and reports whether it had an earlier ID of the topic.
func (s *fileSink) translateProgress(o connect.SinkOffset, j *progress) bool {
	r, ancestor, ok := translateReceipt(o, j.receipt())
	if ok {
		j.Token = r.encode()
		j.Offset, _ = s.task.TranslateOffset(o, ancestor, j.Offset)
		j.Timestamp = 0
	}
	return ok
}

// translateReceipt rewrites a receipt that has an earlier ID of the topic, and returns that ID.
func translateReceipt(o connect.SinkOffset, encoded string) (r receipt, id [16]byte, ok bool) {
	for _, a := range extension.Ancestors(o) {
		if rest, found := strings.CutPrefix(encoded, tokenPrefix(a.TopicID)); found {
			r = decodeReceipt(tokenPrefix(o.TopicID) + rest)
			r.first = min(r.first, a.End)
			r.written = min(r.written, a.End)
			return r, a.TopicID, true
		}
	}
	return receipt{}, id, false
}

func tokenPrefix(topicID [16]byte) string { return fmt.Sprintf("%x/", topicID) }

// recoverReceipt gives o the receipt that the group had during the journal's last append, unless it
// has a later one or an operator has chosen its offset.
func recoverReceipt(o *connect.SinkOffset, j progress) bool {
	altered := o.Offset >= 0 && o.Metadata == "" && !o.Initial && !extension.MayLackCommits(*o)
	r := decodeReceipt(j.receipt())
	later := decodeReceipt(o.Metadata).file.Sequence > r.file.Sequence
	if altered || later || o.Metadata == j.receipt() {
		return false
	}
	o.Offset = max(r.first, r.written)
	o.Metadata = j.receipt()
	return true
}
