package cases

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/jepsen/live"
)

const (
	schemaWriters  = 6
	sharedSubjects = 20
	registryKills  = 10
)

// runSchemasKill registers and deletes schemas through three instances on a cluster of three nodes,
// and kills an instance repeatedly. Halfway through, it also kills a node.
func runSchemasKill(ctx context.Context, s *suite.Suite) (err error) {
	dir, err := os.MkdirTemp(s.Dir, "schemas-")
	if err != nil {
		return err
	}
	nodes, err := live.StartCluster(ctx, s.Binary, dir, 3, server.ClusterSettings())
	var addresses []string
	for _, node := range nodes {
		addresses = append(addresses, node.Self.Clients)
		defer func() { err = errors.Join(err, node.Close()) }()
	}
	if err != nil {
		return err
	}
	h := &registryHistory{texts: map[int]string{}}
	for range 3 {
		i, err := newRegistryInstance(s, strings.Join(addresses, ","), "_schemas")
		if err == nil {
			err = i.launch()
		}
		if err != nil {
			return err
		}
		defer func() { i.process.Kill() }()
		h.instances = append(h.instances, i)
	}
	load, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	for writer := range schemaWriters {
		group.Go(func() { h.write(load, writer) })
	}
	err = killRegistries(ctx, h, nodes)
	stop()
	group.Wait()
	if err == nil {
		err = h.verify(ctx)
	}
	fmt.Fprintf(s.Out, "%d kills; %d registrations kept, %d deleted permanently, %d unanswered\n",
		registryKills, len(h.kept), h.deleted, h.unacknowledged)
	return errors.Join(append(h.violations, err)...)
}

func killRegistries(ctx context.Context, h *registryHistory, nodes []*live.Process) error {
	for n := 1; n <= registryKills; n++ {
		if err := h.awaitProgress(ctx); err != nil {
			return fmt.Errorf("before kill %d: %w", n, err)
		}
		time.Sleep(rand.N(300 * time.Millisecond))
		victim := h.instances[rand.N(len(h.instances))]
		if err := victim.process.Err(); err != nil {
			return err
		}
		victim.process.Kill()
		if err := victim.launch(); err != nil {
			return err
		}
		if n == registryKills/2 {
			node := nodes[rand.N(len(nodes))]
			node.Kill()
			if _, err := node.Start(ctx); err != nil {
				return err
			}
		}
	}
	return h.awaitProgress(ctx)
}

// registryHistory is what the clients of runSchemasKill have observed.
type registryHistory struct {
	instances []*registryInstance

	mutex                   sync.Mutex
	texts                   map[int]string     // by ID
	kept                    []sr.SubjectSchema // acknowledged, and never deleted
	deleted, unacknowledged int
	violations              []error
}

// write registers new schemas until ctx ends. It permanently deletes every fourth one, which often
// has the highest ID.
func (h *registryHistory) write(ctx context.Context, writer int) {
	pick := func() *registryInstance { return h.instances[rand.N(len(h.instances))] }
	for n := 0; ctx.Err() == nil; n++ {
		temporary := n%4 == 3
		v := sr.SubjectSchema{Subject: fmt.Sprint("shared-", rand.N(sharedSubjects))}
		if temporary {
			v.Subject = fmt.Sprint("temporary-", writer, "-", n)
		}
		v.Schema.Schema = fmt.Sprintf(`{"type":"record","name":"R","fields":`+
			`[{"name":"f%d_%d","type":"int","default":0}]}`, writer, n)
		var err error
		if v.ID, err = pick().RegisterSchema(ctx, v.Subject, v.Schema, -1, -1); err != nil {
			h.failed("register", err)
			time.Sleep(10 * time.Millisecond)
			continue
		}
		h.observe(v.ID, v.Schema.Schema)
		// Any instance must know an acknowledged ID.
		if text, err := pick().SchemaTextByID(ctx, v.ID); err != nil {
			h.failed(fmt.Sprint("read acknowledged ID ", v.ID), err)
		} else {
			h.observe(v.ID, text)
		}
		if !temporary {
			h.locked(func() { h.kept = append(h.kept, v) })
			continue
		}
		if _, err = pick().DeleteSubject(ctx, v.Subject, sr.SoftDelete); err == nil {
			_, err = pick().DeleteSubject(ctx, v.Subject, sr.HardDelete)
		}
		if err != nil {
			h.failed("delete "+v.Subject, err)
		} else {
			h.locked(func() { h.deleted++ })
		}
	}
}

func (h *registryHistory) locked(f func()) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	f()
}

// failed records an error. Every request is valid, so it may time out but not be rejected.
func (h *registryHistory) failed(request string, err error) {
	response, ok := errors.AsType[*sr.ResponseError](err)
	h.locked(func() {
		if h.unacknowledged++; ok && response.StatusCode < http.StatusInternalServerError {
			h.violations = append(h.violations, fmt.Errorf("%s: %w", request, err))
		}
	})
}

func (h *registryHistory) observe(id int, text string) {
	h.locked(func() {
		if known, ok := h.texts[id]; ok && known != text {
			h.violations = append(h.violations, fmt.Errorf("ID %d is both %s and %s", id, known, text))
		}
		h.texts[id] = text
	})
}

// awaitProgress waits for another acknowledged registration.
func (h *registryHistory) awaitProgress(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	count := func() (n int) {
		h.locked(func() { n = len(h.kept) })
		return n
	}
	for before := count(); count() == before; time.Sleep(suite.PollInterval) {
		if ctx.Err() != nil {
			return fmt.Errorf("no registration succeeds: %w\n%s", ctx.Err(), h.instances[0].process.Log())
		}
	}
	return nil
}

// verify checks that every instance has each kept registration once, and agrees on all IDs.
func (h *registryHistory) verify(ctx context.Context) error {
	for n, i := range h.instances {
		if err := i.await(ctx); err != nil {
			return err
		}
		all, err := i.AllSchemas(ctx)
		if err != nil {
			return err
		}
		versions := map[string]int{}
		for _, v := range all {
			h.observe(v.ID, v.Schema.Schema)
			versions[fmt.Sprint(v.Subject, " ", v.ID)]++
		}
		for _, v := range h.kept {
			if count := versions[fmt.Sprint(v.Subject, " ", v.ID)]; count != 1 {
				return fmt.Errorf("instance %d has %d versions of %s with ID %d", n, count, v.Subject, v.ID)
			}
		}
	}
	return nil
}
