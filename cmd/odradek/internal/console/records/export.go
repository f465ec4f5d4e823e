package records

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
)

const (
	exportTimeout = 30 * time.Minute
	// exportBufferBytes is how much output is buffered. A failure before the first flush is still
	// reported with an error page.
	exportBufferBytes = 256 << 10
)

// export streams the selected records up to the current end offsets. If it fails midway, it writes
// a line that is invalid in both formats and aborts the response, which fails the download.
func (b *browser) export(r *web.Request) error {
	s, err := b.parseSelection(r)
	if err != nil {
		return err
	}
	format := cmp.Or(r.Field("format"), "jsonl")
	newEncoder := encoders[format]
	if newEncoder == nil {
		return web.Invalid("Invalid format %.40q: expected jsonl or csv.", format)
	}
	if err := b.exports.acquire(r); err != nil {
		return exportError(err)
	}
	defer b.exports.release()
	ctx, cancel := context.WithTimeout(r.Context(), exportTimeout)
	defer cancel()
	s.schemas.ctx, s.schemas.timeLeft = ctx, exportTimeout
	topic, err := openTopic(r, s.Partition, s.Committed)
	if err != nil {
		return exportError(err)
	}
	from, to, err := s.exportRange(r, topic)
	if err != nil {
		return err
	}
	if failures := partitionFailures(topic); len(failures) > 0 {
		return exportError(failures[0])
	}
	file := r.Download(topic.Name + "." + format)
	out := bufio.NewWriterSize(file, exportBufferBytes)
	encode := newEncoder(out, topic)
	err = topic.Each(ctx, from, to, func(record *kgo.Record) error {
		file.KeepAlive()
		matches := s.match(record)
		if err := s.searchError(r); err != nil || !matches {
			return err
		}
		return encode(record)
	})
	if err != nil && !file.Started {
		return exportError(append(partitionFailures(topic), err)[0])
	}
	if err != nil {
		fmt.Fprintf(out, "EXPORT INCOMPLETE: %q\n", err)
	}
	if cmp.Or(out.Flush(), err) != nil {
		file.Abort()
	}
	file.Close()
	return nil
}

// searchError returns an error if the search has missed the content of a record. Unlike a page, a
// file has no place for a warning.
func (s *selection) searchError(r *web.Request) error {
	d := s.schemas
	if d.blocked != nil || d.failed == nil || r.Field("undecoded") == "stored" {
		return d.blocked
	}
	return web.Invalid("Cannot decode %v. To search the stored bytes of such records, add "+
		"&undecoded=stored to the export's URL.", d.failed)
}

// exportError converts err for the error page. It replaces a status of 502 or above with 500,
// because the error page for those statuses reloads itself, which would repeat the export.
func exportError(err error) error {
	e := *web.Explain(err)
	if e.Message = "Nothing was exported. " + e.Message; e.Status >= http.StatusBadGateway {
		e.Status = http.StatusInternalServerError
	}
	return &e
}

func (s *selection) exportRange(r *web.Request, t *scanTopic) (from, to cursor, err error) {
	switch {
	case r.Field("scope") == "page":
		if from, err = s.cursor(r, t, "after"); err == nil {
			to, err = s.cursor(r, t, "before")
		}
		return from, to, err
	case s.From == "":
		return t.Start(), t.End(), nil
	}
	return s.origin(r, t), t.End(), nil
}
