package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/netio/objectstore"
)

// bucketOpener holds the flags that select a cluster and a store.
type bucketOpener struct {
	c *cli.Console
	k *connection.Connector
	// onlyRehearsal is set by --rehearsal.
	onlyRehearsal bool
}

func newBucketOpener(c *cli.Console, command *cobra.Command) *bucketOpener {
	addStoreFlags(command.PersistentFlags())
	o := &bucketOpener{c: c, k: connection.Register(c, command)}
	command.PersistentFlags().BoolVar(&o.onlyRehearsal, "rehearsal", false,
		"fail unless the cluster is a rehearsal")
	return o
}

// clusterUse says whether a command connects to a cluster.
type clusterUse int

const (
	// clusterOptional connects unless --remote.storage.url is given without --bootstrap or --profile.
	clusterOptional clusterUse = iota
	clusterRequired
)

// bucketSession is an open bucket, and the cluster if the command has connected to one. Its tasks
// must not block: they make requests to the cluster through request, and other blocking calls, such
// as prompts, through objects.Call.
type bucketSession struct {
	*bucketOpener
	bucket  *remote.Bucket
	objects *objectstore.Client
	url     string
	// rehearsed is the URL of the store that a rehearsal reads, or empty.
	rehearsed string
	// endpoint is that of S3, or empty for the default.
	endpoint string
	// urlGiven is set if the URL is from the command line instead of the broker.
	urlGiven bool
	// client and metadata are nil without a cluster. metadata has all topics, as of the start.
	client   *kgo.Client
	metadata *kadm.Metadata
}

// withBucket opens the store and runs body in a task, without a deadline. It does not check who
// owns the bucket; see readOwner and checkOwner.
func (o *bucketOpener) withBucket(command *cobra.Command, use clusterUse,
	body func(t *task.Task, s *bucketSession) error) (err error) {
	defer func() {
		if err != nil && command.Context().Err() != nil {
			err = cli.ErrInterrupted
		}
	}()
	given, err := givenSettings(command.Flags())
	if err != nil {
		return err
	}
	s := &bucketSession{bucketOpener: o, urlGiven: given[config.RemoteStorageURL] != "",
		rehearsed: given[config.RemoteRehearsalURL]}
	if use == clusterRequired || o.onlyRehearsal || !s.urlGiven ||
		command.Flags().Changed("bootstrap") || command.Flags().Changed("profile") ||
		command.Flags().Changed("command-config") {
		if s.client, err = o.k.NewClient(command.Context()); err != nil {
			return err
		}
		defer s.client.Close()
		if err := s.readCluster(command.Context(), given); err != nil {
			return err
		}
	}
	settings := given.remote()
	if key := o.c.Getenv(objectstore.CustomerKeyVariable); key != "" {
		settings.S3.CustomerKey = key
		settings.S3.Encryption = cmp.Or(settings.S3.Encryption, "AES256")
	}
	store, err := objectstore.Open(settings)
	if err != nil {
		return err
	}
	defer store.Close()
	var versioned atomic.Bool
	store.OnVersioned(func() { versioned.Store(true) })
	defer func() {
		if versioned.Load() {
			fmt.Fprintf(o.c.Err, "warning: %s; %s\n", objectstore.VersionedWarning,
				objectstore.VersionedRemedy)
		}
	}()
	if s.rehearsed != "" {
		fmt.Fprintf(o.c.Err, "rehearsal: %s is only read, and changes are kept in %s\n",
			cli.Escape(s.rehearsed), cli.Escape(settings.URL))
	}
	s.url, s.endpoint = settings.URL, given[config.RemoteS3Endpoint]
	return objectstore.Run(command.Context(), store,
		func(t *task.Task, objects *objectstore.Client) error {
			s.objects = objects
			s.bucket = &remote.Bucket{Store: objects, Random: random{},
				OnWorker: func(t *task.Task, work func()) {
					_ = objects.Call(t, func(context.Context) error { work(); return nil }) // never fails
				}}
			return body(t, s)
		})
}

// readCluster reads the metadata and, unless the URL was given, adds the broker's settings.
func (s *bucketSession) readCluster(ctx context.Context, given storeSettings) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*s.k.Timeout)
	defer cancel()
	if s.metadata, err = admin.ReadMetadata(ctx, s.client); err != nil {
		return err
	}
	if s.urlGiven {
		return s.checkGivenStore(ctx)
	}
	return s.addBrokerSettings(ctx, given)
}

// request runs requests to the cluster on another goroutine, for at most three times --timeout.
func (s *bucketSession) request(t *task.Task, work func(ctx context.Context) error) error {
	return s.objects.Call(t, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 3*s.k.Timeout)
		defer cancel()
		return work(ctx)
	})
}

// readOwner returns the bucket's owner, or an error with a hint if it has none.
func (s *bucketSession) readOwner(t *task.Task) (remote.Owner, error) {
	owner, err := s.bucket.Owner(t)
	if errors.Is(err, fs.ErrPermission) {
		return owner, err // it names the remedy
	}
	// A directory store denies access if its parent is missing.
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrDenied) && s.brokerPlace() != "" {
		message := s.url + " has no tiered storage"
		if errors.Is(err, env.ErrDenied) {
			message = err.Error()
		}
		hint := "check the URL. A cluster writes to its store only once a topic has " +
			config.RemoteStorageEnable + "=true"
		if place := s.brokerPlace(); place != "" {
			hint = "either no topic is tiered yet, or that is a path " + place + ": run the command" +
				" there, or pass --" + config.RemoteStorageURL + " file:///PATH"
		}
		err = &cli.Error{Message: message, Hint: hint, Cause: err}
	}
	return owner, err
}

// brokerPlace says where the store's path is valid, if it is a directory that the broker has named.
func (s *bucketSession) brokerPlace() string {
	switch at, _ := config.ParseRemoteURL(s.url); { // the store was opened with it
	case s.urlGiven || at.Directory == "":
		return ""
	case path.IsAbs(at.Directory):
		return "on the broker's machine"
	}
	return "in the broker's working directory"
}

// isOwner reports whether the command is connected to a cluster with the owner's cluster ID.
func (s *bucketSession) isOwner(owner remote.Owner) bool {
	return s.metadata != nil && s.metadata.Cluster == owner.ClusterID
}

// checkOwner is like readOwner, but also fails if the broker has named another cluster's bucket.
func (s *bucketSession) checkOwner(t *task.Task) (remote.Owner, error) {
	owner, err := s.readOwner(t)
	if err != nil || s.urlGiven || s.rehearsed != "" || s.isOwner(owner) {
		return owner, err
	}
	hint := "to use it anyway, pass --" + config.RemoteStorageURL + " " + cli.Quote(s.url)
	if place := s.brokerPlace(); place != "" {
		hint = "the broker means that path " + place + "; " + hint
	}
	return owner, &cli.Error{Message: s.describeForeign(owner), Hint: hint}
}

// describeUnowned explains an error of readOwner for a bucket that has topics.
func (s *bucketSession) describeUnowned(err error) string {
	if errors.Is(err, env.ErrNotExist) {
		err = fmt.Errorf("the object %q is missing", remote.OwnerKey)
	}
	return fmt.Sprintf("the owner of %s is unknown: %v", s.url, err)
}

func (s *bucketSession) describeForeign(owner remote.Owner) string {
	return fmt.Sprintf("%s belongs to cluster %s, but the broker is in cluster %s", s.url,
		owner.ClusterID, s.metadata.Cluster)
}

// random implements env.Random with the runtime's generator, which the kernel seeds.
type random struct{}

func (random) Uint64() uint64         { return rand.Uint64() }
func (random) Fork(string) env.Random { return random{} }
