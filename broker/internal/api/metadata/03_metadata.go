package metadata

import (
	"bytes"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

const (
	// largeTopicsMin is the number of topics from which requests are processed one at a time.
	largeTopicsMin = 500
	// pagedEntriesMin is the number of topics and partitions from which a response uses pages.
	pagedEntriesMin = 128
)

// Metadata (key 3) returns the brokers and the leader of each partition, with the addresses of the
// listener that received the request.
//
// A missing topic is created and included in the response if the request and
// auto.create.topics.enable allow it. If it cannot be created now, it fails with
// UNKNOWN_TOPIC_OR_PARTITION and the client retries, or with POLICY_VIOLATION at a limit.
//
// In version 0 an empty topic list means all topics. From version 1, null means all and empty means
// none. Version 4 lets the client disable auto-creation. Version 7 adds leader epochs (KIP-320),
// version 8 authorized operations (KIP-430), version 10 topic IDs (KIP-516), and version 12 lookup
// by topic ID. A request for the ancestry (see package ancestry) creates no topic.
//
// Unlike other handlers, it calls the guard itself, because topics are encoded after authorization.
func (h *Handler) metadata(t *task.Task, q *session.Request,
	body *kmsg.MetadataRequest) kmsg.Response {
	r := &request{handler: h, client: q, body: body, operations: topicOperationsOmitted}
	r.all = body.Topics == nil || (body.Version == 0 && len(body.Topics) == 0)
	r.listener = q.Caller.Listener
	r.severalDirs = len(h.store.Dirs) > 1
	r.withAncestry = ancestry.IsRequested(body)
	if body.IncludeTopicAuthorizedOperations {
		r.operations = controller.TopicOperations
	}
	if r.withAncestry {
		h.cluster.AwaitMetadataApplied(t)
	}
	defer r.leave()
	r.enter(t)
	if h.Node.Authorization == nil {
		return r.complete(t, r.outline(t))
	}
	r.guard = h.access.Guard(q.Caller, q.Session.ControllerListener)
	r.guard.Task = t
	outline := r.guard.Respond(body, func() kmsg.Response { return r.outline(t) })
	return r.complete(t, outline.(*kmsg.MetadataResponse))
}

// request is the state of one Metadata request.
type request struct {
	describer
	handler *Handler
	client  *session.Request
	body    *kmsg.MetadataRequest
	// guard is nil without an authorizer.
	guard *authorize.Guard
	// all is set if the client asks for all topics, and entered while the request holds the gate.
	all, entered bool
	// operations holds the topics' operations before authorization, or topicOperationsOmitted.
	operations int32
	brokers    []session.ReachableBroker
	// found holds the topic of each entry of the outline, or nil if it does not exist.
	found []*image.Topic
}

// enter waits for the turn of a large request, and takes the image that the response describes.
func (r *request) enter(t *task.Task) {
	h := r.handler
	topics := len(r.body.Topics)
	if r.all {
		topics = h.Image.TopicCount()
	}
	if topics >= h.World.Limit("topics of a large Metadata request", 2, largeTopicsMin) {
		h.large.Acquire(t, "other large Metadata requests")
		r.entered = true
		t.Yield() // one per turn, even if each is shorter than a time slice
	}
	r.image = h.Image
	r.brokers = r.client.Session.ReachableBrokers()
}

func (r *request) leave() {
	if r.entered {
		r.entered = false
		r.handler.large.Release()
	}
}

// outline returns the response without partitions. It lists only the topics that the request names.
func (r *request) outline(t *task.Task) *kmsg.MetadataResponse {
	h, body := r.handler, r.body
	if code := checkMetadataRequest(body); code != kafka.None {
		return rejectMetadata(body, code)
	}
	response := kmsg.NewPtrMetadataResponse()
	if hasTopicIDs(body) {
		response.Topics = r.topicsByID(t)
	} else {
		response.Topics = r.topicsByName(t)
	}
	response.ClusterID = kmsg.StringPtr(h.ClusterID)
	response.ControllerID = int32(h.Node.NodeID)
	for _, b := range r.brokers {
		response.Brokers = append(response.Brokers, kmsg.MetadataResponseBroker{
			NodeID: b.ID, Host: b.Host, Port: b.Port, Rack: b.Rack})
	}
	if body.IncludeClusterAuthorizedOperations && body.Version >= 8 && body.Version <= 10 {
		response.AuthorizedOperations = controller.ClusterOperations
	}
	if r.withAncestry {
		cluster := ancestry.FromSettings(r.image.Config(image.ClusterResource()))
		cluster.Rehearsal = h.Node.Remote.RehearsalURL != ""
		response.UnknownTags.Set(wiretag.Ancestry, cluster.Encode())
		if h.World.Objects != nil {
			r.addOffsetLosses(t, &response.UnknownTags)
		}
	}
	return response
}

// topicsByName outlines the requested topics, ignoring duplicates.
func (r *request) topicsByName(t *task.Task) []kmsg.MetadataResponseTopic {
	results := make([]kmsg.MetadataResponseTopic, 0, len(r.body.Topics))
	seen := make(map[string]bool, len(r.body.Topics))
	var missing []string
	for _, item := range r.body.Topics {
		t.Pace(1)
		name := *item.Topic
		if seen[name] {
			continue
		}
		seen[name] = true
		topic := r.image.Topic(name)
		if topic == nil {
			missing = append(missing, name)
		}
		r.found = append(r.found, topic)
		results = append(results, r.named(item.Topic, topic))
	}
	if len(missing) == 0 || r.withAncestry {
		return results
	}
	codes := r.create(t, missing)
	// Describe the topics that now exist. Kafka creates topics asynchronously and reports them as
	// missing in this response. Here creation has already finished, so that error would be wrong.
	// A client that waits for the partitions to change could otherwise hang.
	for i := range results {
		t.Pace(1)
		code := kafka.ErrUnknownTopicOrPartition
		if r.found[i] == nil {
			code, codes = codes[0], codes[1:]
		}
		r.found[i] = r.image.Topic(*results[i].Topic)
		results[i] = r.named(results[i].Topic, r.found[i])
		if r.found[i] == nil {
			results[i].ErrorCode = int16(code)
		}
	}
	return results
}

// named outlines a topic, which is nil if it does not exist.
func (r *request) named(name *string, topic *image.Topic) kmsg.MetadataResponseTopic {
	if topic != nil {
		return entry{topic, r.operations}.outline()
	}
	return kmsg.MetadataResponseTopic{Topic: name, IsInternal: controller.IsInternal(*name),
		AuthorizedOperations: r.operations, ErrorCode: int16(kafka.ErrUnknownTopicOrPartition)}
}

// create creates topics if that is allowed, and takes a new image. It returns the error code for
// each topic that is still missing. The topics must be missing from the image that the guard has
// seen, because it checks the permission to create only those.
func (r *request) create(t *task.Task, names []string) []kafka.ErrorCode {
	h := r.handler
	allowed := r.body.Version < 4 || r.body.AllowAutoTopicCreation
	view := controller.ViewOf(h.Context).At(r.image)
	view.Pacer = t
	creation := controller.NewAutoCreation(view, names, allowed)
	r.leave()
	if creation.Request == nil {
		// Another shard may already have told a client that these topics exist.
		h.cluster.AwaitMetadataApplied(t)
	} else {
		response := h.cluster.SendToController(t, r.client.Caller, creation.Request)
		if created, ok := response.(*kmsg.CreateTopicsResponse); ok {
			creation.OnResponse(created)
		}
	}
	r.enter(t)
	return creation.Codes
}

// topicsByID outlines the topics with the requested IDs, ignoring duplicates.
func (r *request) topicsByID(t *task.Task) (results []kmsg.MetadataResponseTopic) {
	seen := map[kafka.TopicID]bool{}
	for _, item := range r.body.Topics {
		t.Pace(1)
		if item.TopicID == [16]byte{} || seen[item.TopicID] {
			continue
		}
		seen[item.TopicID] = true
		result := kmsg.NewMetadataResponseTopic()
		result.TopicID = item.TopicID
		result.ErrorCode = int16(kafka.ErrUnknownTopicID)
		topic := r.image.TopicByID(item.TopicID)
		if topic != nil {
			result = entry{topic, r.operations}.outline()
		}
		r.found = append(r.found, topic)
		results = append(results, result)
	}
	return results
}

// complete adds the topics and partitions to an authorized outline.
func (r *request) complete(t *task.Task, outline *kmsg.MetadataResponse) kmsg.Response {
	world := r.handler.World
	outline.Version = r.body.Version
	if r.withAncestry || r.size() < world.Limit("entries of a paged response", 1, pagedEntriesMin) {
		return r.plain(t, outline)
	}
	b := newBuilder(r)
	for e, failed := range r.entries(t, outline) {
		if failed != nil {
			b.addFailed(t, failed)
		} else {
			b.add(t, e)
		}
	}
	paged := b.finish(t, *outline)
	if world.Verifies {
		want := r.plain(t, outline).AppendTo(nil)
		assert.That(bytes.Equal(paged.AppendTo(nil), want), "pages do not change a Metadata response")
	}
	return paged
}

// size returns the most topics and partitions that the response can describe.
func (r *request) size() int {
	if r.all {
		return r.image.TopicCount() + r.image.PartitionCount()
	}
	size := len(r.found)
	for _, topic := range r.found {
		if topic != nil {
			size += topic.PartitionCount()
		}
	}
	return size
}

// plain completes an outline without pages.
func (r *request) plain(t *task.Task, outline *kmsg.MetadataResponse) *kmsg.MetadataResponse {
	topics := outline.Topics[:0]
	for e, failed := range r.entries(t, outline) {
		if failed != nil {
			topics = append(topics, *failed)
		} else {
			topics = append(topics, r.describe(t, e))
		}
	}
	outline.Topics = topics
	return outline
}

// entries yields each topic of the response: either an entry, or a result with an error.
func (r *request) entries(t *task.Task,
	outline *kmsg.MetadataResponse) iter.Seq2[entry, *kmsg.MetadataResponseTopic] {
	return func(yield func(entry, *kmsg.MetadataResponseTopic) bool) {
		if r.all {
			r.eachVisible(t, func(e entry) bool { return yield(e, nil) })
		}
		for i := range outline.Topics {
			result := &outline.Topics[i]
			var e entry
			if result.ErrorCode == 0 {
				assert.That(r.found[i].ID == result.TopicID, "the guard keeps allowed topics in place")
				e = entry{r.found[i], result.AuthorizedOperations}
				result = nil
			}
			if !yield(e, result) {
				return
			}
		}
	}
}

// eachVisible yields the topics that the caller may describe.
func (r *request) eachVisible(t *task.Task, yield func(entry) bool) {
	var checker *authorize.TopicChecker
	if r.guard != nil {
		checker = authorize.NewTopicChecker(r.guard.Authorizer, r.client.Caller)
	}
	for topic := range r.image.Topics() {
		e := entry{topic, r.operations}
		if checker != nil {
			t.Pace(1)
			if !checker.Allows(acl.Describe, topic.Name) {
				continue
			}
			if e.operations != topicOperationsOmitted {
				e.operations = checker.Operations(topic.Name)
			}
		}
		if !yield(e) {
			return
		}
	}
}

// checkMetadataRequest rejects the same requests as Kafka: topic IDs before v12, and a topic with
// neither name nor ID.
func checkMetadataRequest(body *kmsg.MetadataRequest) kafka.ErrorCode {
	for _, requested := range body.Topics {
		switch {
		case requested.TopicID != [16]byte{} && body.Version < 12:
			return kafka.ErrInvalidRequest
		case requested.Topic == nil && body.Version < 12:
			return kafka.ErrInvalidRequest
		case requested.Topic == nil && requested.TopicID == [16]byte{}:
			return kafka.ErrUnknownServerError
		}
	}
	return kafka.None
}

func rejectMetadata(body *kmsg.MetadataRequest, code kafka.ErrorCode) *kmsg.MetadataResponse {
	response := kmsg.NewPtrMetadataResponse()
	response.ControllerID = int32(kafka.NoBroker)
	for _, requested := range body.Topics {
		result := kmsg.NewMetadataResponseTopic()
		result.Topic, result.TopicID = requested.Topic, requested.TopicID
		if result.Topic == nil {
			result.Topic = kmsg.StringPtr("")
		}
		result.ErrorCode = int16(code)
		response.Topics = append(response.Topics, result)
	}
	return response
}

// hasTopicIDs reports whether a request uses topic IDs, in which case names are ignored.
func hasTopicIDs(body *kmsg.MetadataRequest) bool {
	for _, requested := range body.Topics {
		if requested.TopicID != [16]byte{} {
			return true
		}
	}
	return false
}
