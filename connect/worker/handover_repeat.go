package worker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
)

// A source that a claim has left without offsets halts if a source of its name has written to the
// same topics from another group. That may be a separate deployment, so the operator decides.

// guardFirstStart returns a spec whose source first calls checkFirstStart, if it has no offsets.
func (w *Worker) guardFirstStart(spec pipeline.Spec) *pipeline.Spec {
	open := spec.Plugin.OpenSource
	if open == nil {
		return &spec
	}
	spec.Plugin.OpenSource = func(ctx context.Context, t *connect.Task) (connect.Source, error) {
		if len(t.Offsets) == 0 {
			if err := w.checkFirstStart(ctx, &spec); err != nil {
				return nil, err
			}
		}
		return open(ctx, t)
	}
	return &spec
}

func (w *Worker) checkFirstStart(ctx context.Context, spec *pipeline.Spec) error {
	g, err := franz.New(ctx, w.config.Logger, w.config.ClientOptions...)
	if err != nil {
		return err
	}
	defer g.Close()
	topics, err := g.ListTopics()
	if err != nil {
		return err
	}
	for _, l := range w.otherPlaces(topics, spec.Name) {
		err := visitPlace(g, l, spec.Name, func(p place) error {
			theirs, err := offsets.Peek(g, p.OffsetTopic, spec.Name, offsetReadTimeout)
			if err != nil || !wouldRepeat(spec, p, theirs, topics) {
				return err
			}
			own, err := offsets.Peek(g, w.config.OffsetTopic, spec.Name, offsetReadTimeout)
			if err != nil || own.Held() {
				return err // an operator has reset the offsets
			}
			return w.repeatError(spec, p, theirs)
		})
		if err := unlessDenied(err); err != nil {
			return err
		}
	}
	return nil
}

// otherPlaces returns the peers, and the groups whose topics have the default names. Each has one
// of the given topics as its offset topic.
func (w *Worker) otherPlaces(topics []gateway.Topic, connector string) []herder.Layout {
	places := w.config.peers(connector)
	exists := map[string]bool{}
	for _, t := range topics {
		exists[t.Name] = true
		if group, found := strings.CutSuffix(t.Name, "-configs"); found {
			workers := Config{Group: group}
			workers.setDefaults()
			places = append(places,
				workers.layout(), runLayout(group, connector), separateLayout(group, connector))
		}
	}
	return slices.DeleteFunc(places, func(l herder.Layout) bool {
		unvisited := exists[l.OffsetTopic] && l.OffsetTopic != w.config.OffsetTopic
		delete(exists, l.OffsetTopic)
		return !unvisited
	})
}

// wouldRepeat reports whether a source writes to a topic that has the records of its namesake in p.
func wouldRepeat(
	spec *pipeline.Spec, p place, theirs *offsets.Snapshot, existing []gateway.Topic,
) bool {
	if len(theirs.All()) == 0 {
		return false
	}
	sameTopics := theirs.Destination() == spec.Destination()
	if len(p.connector.Topics) == 0 { // as for a deleted connector
		return sameTopics
	}
	return slices.ContainsFunc(p.store.ActiveTopics(spec.Name), func(written gateway.Topic) bool {
		remains := slices.ContainsFunc(existing, func(t gateway.Topic) bool { return t.ID == written.ID })
		return remains && (sameTopics || spec.NamesTopic(written.Name))
	})
}

func (w *Worker) repeatError(spec *pipeline.Spec, p place, theirs *offsets.Snapshot) error {
	own := cmp.Or(w.config.runSelector(spec.Name), spec.Name)
	prepare := fmt.Sprintf("run `odradek connect stop %s` here, ", spec.Name)
	finish := fmt.Sprintf("run `odradek connect resume %s`", spec.Name)
	if w.config.foreground {
		prepare = ""
		finish = "start the run again"
	}
	files, runs := spec.Name, p.Group
	if !p.Foreground { // a run also shows the offsets of its workers, which need not be running
		files = cmp.Or(w.config.Files, "CONNECTOR_FILE")
		runs += runSuffix
	}
	proceed := fmt.Sprintf("stop it there and run `odradek connect offsets show %s --run --group %s "+
		"--json > offsets.json` and `odradek connect offsets alter %s offsets.json`", files, runs, own)
	if theirs.Destination() != spec.Destination() {
		proceed = "restore its class and topics until it has run here"
	}
	return connect.Halt(fmt.Errorf("the source has no offsets here, and would repeat what source %q "+
		"of group %s has written to its topics; %schoose a remedy, and then %s: to continue from that "+
		"source's offsets, %s; to start from the beginning, run `odradek connect offsets reset %s`",
		spec.Name, p.Group, prepare, finish, proceed, own))
}
