package bench

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/jepsen/testserver"
	"odradek/netio/objectstore"
	"odradek/netio/wait"
)

const (
	// proxyBufferBytes is large enough that the proxy's system calls do not limit a download.
	proxyBufferBytes = 256 << 10
	// proxyConnections is the most connections that a node opens.
	proxyConnections = 128
	// objectTimeout limits one request of the benchmark itself.
	objectTimeout = time.Minute
)

// slowStore is a new prefix of an S3 bucket, behind a proxy that delays every request.
type slowStore struct {
	settings config.RemoteStorage
	store    *objectstore.Store
	proxy    *http.Server
	// seaweed is nil if the user has provided the server.
	seaweed *testserver.S3Server
	// uploaded sums the bodies of all requests.
	uploaded atomic.Int64
	// downloads counts the GET requests for segments, and downloaded sums their responses.
	downloads, downloaded atomic.Int64
	// used is set once the server has accepted a write.
	used bool
}

// startStore starts the proxy, and SeaweedFS if endpoint is empty. The caller must call close, even
// after an error.
func startStore(endpoint, bucket string, delay time.Duration) (s *slowStore, err error) {
	s = &slowStore{}
	if endpoint == "" {
		if s.seaweed, err = testserver.StartS3(); err != nil {
			return s, err
		}
		endpoint, bucket = s.seaweed.Endpoint, s.seaweed.Bucket
		// The nodes inherit the environment.
		if err := errors.Join(os.Setenv("AWS_ACCESS_KEY_ID", s.seaweed.AccessKey),
			os.Setenv("AWS_SECRET_ACCESS_KEY", s.seaweed.SecretKey),
			os.Unsetenv("AWS_SESSION_TOKEN")); err != nil {
			return s, err
		}
	}
	target, err := url.Parse(endpoint)
	if err != nil {
		return s, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return s, err
	}
	s.proxy = &http.Server{Handler: s.handler(target, delay)}
	go s.proxy.Serve(listener) // exits when the server closes
	s.settings = config.RemoteStorage{URL: "s3://" + bucket + "/odradek-bench-" + rand.Text(),
		S3: config.RemoteS3{Endpoint: "http://" + listener.Addr().String(), CredentialsSource: "keys"}}
	s.store, err = objectstore.Open(s.settings)
	return s, err
}

// handler forwards requests with their Host header, which the signature covers.
func (s *slowStore) handler(target *url.URL, delay time.Duration) http.Handler {
	forward := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target); r.Out.Host = r.In.Host },
		Transport:      &http.Transport{MaxIdleConnsPerHost: proxyConnections, DisableCompression: true},
		ModifyResponse: s.countDownload,
		BufferPool:     &proxyBuffers{},
		ErrorLog:       log.New(io.Discard, "", 0), // the clients report failures
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if wait.Sleep(r.Context(), delay) {
			forward.ServeHTTP(w, r)
			s.uploaded.Add(max(r.ContentLength, 0))
		}
	})
}

func (s *slowStore) countDownload(r *http.Response) error {
	if r.Request.Method == http.MethodGet && path.Ext(r.Request.URL.Path) == ".segment" {
		s.downloads.Add(1)
		s.downloaded.Add(max(r.ContentLength, 0))
	}
	return nil
}

// proxyBuffers implements httputil.BufferPool.
type proxyBuffers struct{ pool sync.Pool }

func (p *proxyBuffers) Get() []byte {
	if buffer, ok := p.pool.Get().(*[proxyBufferBytes]byte); ok {
		return buffer[:]
	}
	return make([]byte, proxyBufferBytes)
}

func (p *proxyBuffers) Put(buffer []byte) { p.pool.Put((*[proxyBufferBytes]byte)(buffer)) }

// arguments returns the arguments with which a node uses the store.
func (s *slowStore) arguments() []string {
	return []string{"--" + config.RemoteStorageURL, s.settings.URL,
		"--" + config.RemoteS3Endpoint, s.settings.S3.Endpoint,
		"--" + config.RemoteS3CredentialsSource, s.settings.S3.CredentialsSource}
}

// awaitWrite stores an object. A new SeaweedFS delays writes for several seconds.
func (s *slowStore) awaitWrite(ctx context.Context) error {
	return objectstore.Run(ctx, s.store, func(t *task.Task, objects *objectstore.Client) error {
		q := env.PutRequest{Key: "first", Data: []byte("x"), Deadline: t.Now().Plus(objectTimeout)}
		if _, err := objects.Put(t, q); err != nil {
			return err
		}
		s.used = true
		return objects.Delete(t, env.DeleteRequest{Key: q.Key, Deadline: q.Deadline})
	})
}

// list returns the objects below a prefix.
func (s *slowStore) list(ctx context.Context, prefix string) (all []env.ObjectEntry, _ error) {
	err := objectstore.Run(ctx, s.store, func(t *task.Task, objects *objectstore.Client) error {
		return (&remote.Bucket{Store: objects}).List(t, prefix, false,
			func(e env.ObjectEntry) (bool, error) { all = append(all, e); return true, nil })
	})
	return all, err
}

// each makes one request for each object, with at most width in flight.
func (s *slowStore) each(ctx context.Context, all []env.ObjectEntry, width int,
	request func(*task.Task, env.ObjectStore, env.ObjectEntry) error) error {
	return objectstore.Run(ctx, s.store, func(t *task.Task, objects *objectstore.Client) (err error) {
		task.Each(t, "request objects", len(all), width, func(t *task.Task, i int) {
			if err == nil {
				failure := request(t, objects, all[i])
				err = cmp.Or(err, failure)
			}
		})
		return err
	})
}

// downloadRate downloads the segments with the offsets below end, and returns the MiB per second.
func (s *slowStore) downloadRate(ctx context.Context, id kafka.TopicID, end int64,
	width int) (float64, error) {
	all, err := s.list(ctx, remote.PartitionPrefix(kafka.TopicPartition{Topic: id}))
	if err != nil {
		return 0, err
	}
	var segments []env.ObjectEntry
	var bytes, largest int64
	for _, e := range all {
		if n, ok := remote.ParseName(path.Base(e.Key)); ok && n.Level == 0 && int64(n.Base) < end {
			segments, bytes, largest = append(segments, e), bytes+e.Size, max(largest, e.Size)
		}
	}
	var buffers [][]byte
	for range min(width, len(segments)) {
		buffers = append(buffers, make([]byte, largest))
	}
	began := time.Now()
	err = s.each(ctx, segments, width,
		func(t *task.Task, objects env.ObjectStore, e env.ObjectEntry) error {
			buffer := buffers[0]
			buffers = buffers[1:]
			_, err := objects.Get(t, env.GetRequest{Key: e.Key, BytesMax: e.Size, Buffer: buffer,
				Deadline: t.Now().Plus(objectTimeout)})
			buffers = append(buffers, buffer) // after an error, each makes no more requests
			return err
		})
	return mibPerSecond(bytes, time.Since(began)), err
}

// close deletes the objects and stops the servers.
func (s *slowStore) close() (err error) {
	if s.store != nil {
		if s.seaweed == nil && s.used {
			err = s.deleteAll(context.Background())
		}
		s.store.Close()
	}
	if s.proxy != nil {
		err = errors.Join(err, s.proxy.Close())
	}
	if s.seaweed != nil {
		err = errors.Join(err, s.seaweed.Close())
	}
	return err
}

func (s *slowStore) deleteAll(ctx context.Context) error {
	all, err := s.list(ctx, "")
	return cmp.Or(err, s.each(ctx, all, proxyConnections/4,
		func(t *task.Task, objects env.ObjectStore, e env.ObjectEntry) error {
			return (&remote.Bucket{Store: objects}).Delete(t, e.Key)
		}))
}
