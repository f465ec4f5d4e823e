package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/base/units"
)

// ErrNoDeadLetterTopic means that a queue discards failed jobs.
var ErrNoDeadLetterTopic = errors.New("the queue has no dead-letter topic")

// Transactions are kept small, because read_uncommitted consumers receive the jobs of an aborted
// transaction twice. A transaction ends with the job that reaches either limit.
const (
	transactionJobsMax  = 100
	transactionBytesMax = 256 << 10
)

// RedriveRequest is the input of Redrive.
type RedriveRequest struct {
	Queue string
	// DryRun disables all writes. A dry run cannot detect the jobs that a leader would reject.
	DryRun bool
	// Retry selects dead letters that an earlier redrive has already processed, instead of the pending
	// dead letters. A retry does not change the stored progress.
	Retry Selection
	// Only, if set, excludes the dead letters that arrived after that plan was made.
	Only *RedrivePlan
	// Report receives the results in order. A republished job is reported after its commit, and a
	// skipped dead letter before the stored progress advances past it.
	Report func([]Redriven) error
}

// Redriven is the result for one dead letter.
type Redriven struct {
	DeadLetter
	// NewOffset is the job's new offset in its partition, or -1 in a dry run or if it was skipped.
	NewOffset int64
	// Skipped, if not empty, explains why the job cannot be republished.
	Skipped string
	// HeadersUnknown is set if the dead letter has a copy without headers, and the original is
	// unavailable. If Apache Kafka wrote that dead letter, the job may have had headers.
	HeadersUnknown bool
}

// HeadersNote describes jobs that have HeadersUnknown.
func HeadersNote(jobs int64) string {
	return "cannot read the original of " + units.Plural(jobs, "job") + " without headers; " +
		"dead letters from Apache Kafka omit a job's headers"
}

// redrive holds the state of a call to Redrive.
type redrive struct {
	*Client
	RedriveRequest
	// producer is nil in a dry run.
	producer *producer
	// partitions are the queue's share partitions. A dead letter whose headers name any other
	// partition is never republished.
	partitions kadm.ShareOffsets
	// foreign maps each topic that was not found in partitions to the reason for skipping its jobs.
	foreign   map[string]string
	originals originals
}

// Redrive republishes a queue's pending dead letters to their source partitions. Each job is
// committed together with the progress, so no failure, repetition or concurrent call commits a job
// twice. It skips a job that can never be republished as it is, and stops at any other error.
// Cancellation takes effect between batches.
//
// A broker that fails can write two dead letters for one job. Redrive drops the second only if the
// same call has read the first.
func (c *Client) Redrive(ctx context.Context, request RedriveRequest) error {
	name := request.Queue
	topic, err := c.deadLetterTopic(ctx, name)
	if err != nil {
		return err
	}
	r := &redrive{Client: c, RedriveRequest: request, foreign: map[string]string{},
		originals: originals{client: c}}
	if r.partitions, err = c.startOffsets(ctx, name); err != nil {
		return err
	}
	if !r.DryRun {
		unlock, err := c.lock(ctx, name+commitsSuffix)
		if err != nil {
			return err
		}
		defer unlock()
		// Create the producer before reading the progress. This fences earlier producers, which could
		// otherwise still change the progress.
		if r.producer, err = c.newProducer(ctx, name); err != nil {
			return err
		}
		defer r.producer.kafka.Close()
	}
	spans, err := c.pendingSpans(ctx, name, topic, !r.DryRun)
	if err == nil && r.Only != nil {
		err = r.Only.restrict(spans)
	}
	if err == nil && len(r.Retry) > 0 {
		spans, err = r.Retry.spans(spans)
	}
	for _, s := range spans {
		if s.unsaved && err == nil {
			err = r.save(ctx, s)
		}
	}
	if err != nil {
		return err
	}
	return c.scanSpans(ctx, name, spans, func(letters []DeadLetter, rest span) error {
		done, err := r.republish(ctx, letters, rest.topicID)
		if done < len(letters) {
			rest.Offset = letters[done].At.Offset
		}
		if done > 0 || err == nil {
			err = cmp.Or(err, r.save(ctx, rest))
		}
		return cmp.Or(err, ctx.Err())
	})
}

func (r *redrive) save(ctx context.Context, rest span) error {
	if r.DryRun || len(r.Retry) > 0 {
		return nil
	}
	return r.checkpoint(ctx, r.Queue, rest)
}

// republish returns the number of dead letters that it has committed or skipped.
func (r *redrive) republish(
	ctx context.Context, letters []DeadLetter, topicID kadm.TopicID,
) (done int, err error) {
	progressIn := &topicID
	if len(r.Retry) > 0 {
		progressIn = nil
	}
	for done < len(letters) && err == nil {
		var jobs []Redriven
		if jobs, err = r.gather(ctx, letters[done:]); err != nil {
			break
		}
		committed := len(jobs)
		if jobs[0].Skipped != "" {
			committed = 0
		} else if !r.DryRun {
			committed, err = r.producer.publish(ctx, jobs, progressIn)
		}
		if done += committed; committed > 0 {
			err = cmp.Or(err, r.Report(jobs[:committed]))
		}
		if err == nil && committed < len(jobs) && jobs[committed].Skipped != "" {
			if err = r.Report(jobs[committed : committed+1]); err == nil {
				done++
			}
		}
	}
	return done, err
}

// gather returns as many leading dead letters as fit in one transaction. If the first dead letter
// must be skipped, it returns only that dead letter.
func (r *redrive) gather(ctx context.Context, letters []DeadLetter) (jobs []Redriven, err error) {
	bytes := 0
	for _, letter := range letters[:min(len(letters), transactionJobsMax)] {
		job := Redriven{DeadLetter: letter, NewOffset: -1}
		if err = ctx.Err(); err == nil {
			job.Skipped, err = r.resolve(ctx, &job)
		}
		if err != nil || job.Skipped != "" {
			if len(jobs) > 0 {
				break // the next call starts with this dead letter
			}
			return []Redriven{job}, err
		}
		jobs = append(jobs, job)
		if bytes += recordBytes(job.job); bytes >= transactionBytesMax {
			break
		}
	}
	return jobs, nil
}

// resolve checks that a dead letter's source partition belongs to the queue, and reads from that
// partition whatever the dead letter lacks of the job.
func (r *redrive) resolve(ctx context.Context, letter *Redriven) (skipped string, err error) {
	source := letter.Source
	if _, found := r.partitions[source.Topic][source.Partition]; !found {
		return r.explainForeign(ctx, source.Topic)
	}
	if letter.job != nil {
		return r.restoreHeaders(ctx, letter)
	}
	original, err := r.originals.find(ctx, source)
	if err != nil {
		return "", err
	}
	if original == nil {
		return "the dead letter has no copy of the job, and the original was deleted", nil
	}
	if skipped := r.checkAge(original, letter, "the job"); skipped != "" {
		return skipped, nil
	}
	letter.job = &kgo.Record{Key: original.Key, Value: original.Value, Headers: original.Headers}
	return "", nil
}

// restoreHeaders gives a copy without headers those of its original, because Apache Kafka copies
// only the key and the value.
func (r *redrive) restoreHeaders(ctx context.Context, letter *Redriven) (
	skipped string, err error) {
	job := letter.job
	if len(job.Headers) > 0 {
		return "", nil
	}
	original, err := r.originals.findCopied(ctx, letter.DeadLetter)
	if letter.HeadersUnknown = original == nil; original == nil || len(original.Headers) == 0 {
		return "", err
	}
	if skipped := r.checkAge(original, letter, "the job's headers"); skipped != "" {
		return skipped, nil
	}
	letter.job = &kgo.Record{Key: job.Key, Value: job.Value, Headers: original.Headers}
	return "", nil
}

// checkAge returns a reason not to take the missing part of a job from a record that may belong to
// a recreated or restored topic, or "".
func (r *redrive) checkAge(original *kgo.Record, letter *Redriven, missing string) string {
	if letter.lostSource && len(r.Retry) == 0 {
		return "the dead letter has no copy of " + missing + ", and a restore has lost the original; " +
			"retry it only if the two topics were restored at different times"
	}
	if !original.Timestamp.After(letter.Time) || len(r.Retry) > 0 {
		return ""
	}
	return "the dead letter has no copy of " + missing + ", and the record at its offset is newer; " +
		"retry it only if the topic was not recreated"
}

// explainForeign returns the reason for skipping a job whose partition does not belong to the
// queue. It returns an error instead if the queue has no partitions, so that every job would be
// skipped, or if the topic cannot be described, since ACLs may then be hiding the partition.
func (r *redrive) explainForeign(ctx context.Context, topic string) (skipped string, err error) {
	if r.foreign[topic] != "" {
		return r.foreign[topic], nil
	}
	switch _, err := r.topic(ctx, topic); {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		skipped = "the topic does not exist"
	case err == nil, errors.Is(err, kerr.InvalidTopicException):
		skipped = "the partition is not part of the queue"
	default:
		return "", err
	}
	if len(r.partitions) == 0 {
		return "", fmt.Errorf("republish to topic %s: queue %s has no topics, probably because they "+
			"were deleted; create the queue again with its topics", topic, r.Queue)
	}
	r.foreign[topic] = skipped
	return skipped, nil
}

func recordBytes(record *kgo.Record) int {
	size := len(record.Key) + len(record.Value)
	for _, header := range record.Headers {
		size += len(header.Key) + len(header.Value)
	}
	return size
}
