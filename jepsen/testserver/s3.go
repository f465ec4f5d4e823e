package testserver

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/jepsen/process"
)

// S3Server is SeaweedFS's S3 gateway on 127.0.0.1. It checks request signatures.
type S3Server struct {
	// Endpoint is http://127.0.0.1:PORT.
	Endpoint             string
	AccessKey, SecretKey string
	// Bucket names an empty bucket.
	Bucket string
	Client *minio.Client

	dir     string
	process *process.Process
}

// StartS3 starts `weed` from PATH in a temporary directory and waits until it stores objects.
func StartS3() (*S3Server, error) {
	weed, err := exec.LookPath("weed")
	if err != nil {
		return nil, fmt.Errorf("%w; install SeaweedFS (conda-forge: seaweedfs)", err)
	}
	s := &S3Server{AccessKey: rand.Text(), SecretKey: rand.Text(), Bucket: "test"}
	if s.dir, err = os.MkdirTemp("", "odradek-s3-"); err != nil {
		return nil, err
	}
	if err := s.start(weed); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *S3Server) start(weed string) error {
	identities := fmt.Appendf(nil, `{"identities": [{"name": "test", "actions": ["Admin"],
		"credentials": [{"accessKey": %q, "secretKey": %q}]}]}`, s.AccessKey, s.SecretKey)
	if err := os.WriteFile(filepath.Join(s.dir, "s3.json"), identities, 0o600); err != nil {
		return err
	}
	command := exec.Command(weed, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1",
		"-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=256", "-volume.max=200", "-volume.minFreeSpace=0",
		"-filer.localSocket=filer.sock", "-s3", "-s3.ip.bind=127.0.0.1", "-s3.config=s3.json",
		"-s3.localSocket=s3.sock", "-s3.port.iceberg=0")
	command.Dir, command.Env = s.dir, []string{"HOME=" + s.dir, "TMPDIR=" + s.dir}
	services := []string{"s3", "master", "volume", "filer"}
	ports, err := freePorts(2 * len(services))
	if err != nil {
		return err
	}
	for i, service := range services {
		command.Args = append(command.Args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]),
			fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
	}
	address := fmt.Sprint("127.0.0.1:", ports[0])
	s.Endpoint = "http://" + address
	s.Client, err = minio.New(address, &minio.Options{Region: "us-east-1", MaxRetries: 1,
		Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, "")})
	if err != nil {
		return err
	}
	s.process, err = process.Start(command, process.Options{LogPath: filepath.Join(s.dir, "log")})
	if err != nil {
		return err
	}
	return s.process.Await(context.Background(), pollInterval, startTimeout, s.probe)
}

// probe creates the bucket and checks that a volume accepts writes.
func (s *S3Server) probe(ctx context.Context) error {
	exists, err := s.Client.BucketExists(ctx, s.Bucket)
	if err == nil && !exists {
		err = s.Client.MakeBucket(ctx, s.Bucket, minio.MakeBucketOptions{})
	}
	if err != nil {
		return err
	}
	// For 15 s after its start, a master that has a volume delays writes, and concurrent ones fail.
	// The first write creates that volume, so only the second shows that the server is ready.
	for range 2 {
		_, err = s.Client.PutObject(ctx, s.Bucket, "probe", strings.NewReader("x"), 1,
			minio.PutObjectOptions{})
		if err != nil {
			return err
		}
	}
	return s.Client.RemoveObject(ctx, s.Bucket, "probe", minio.RemoveObjectOptions{})
}

// Close stops the server and deletes its data.
func (s *S3Server) Close() error {
	s.process.Kill()
	return os.RemoveAll(s.dir)
}

// ReadAll concatenates the objects of Bucket whose keys start with prefix, in key order.
func (s *S3Server) ReadAll(ctx context.Context, prefix string) ([]byte, error) {
	var all bytes.Buffer
	options := minio.ListObjectsOptions{Prefix: prefix, Recursive: true}
	for info := range s.Client.ListObjectsIter(ctx, s.Bucket, options) {
		if info.Err != nil {
			return nil, info.Err
		}
		object, err := s.Client.GetObject(ctx, s.Bucket, info.Key, minio.GetObjectOptions{})
		if err != nil {
			return nil, err
		}
		_, err = all.ReadFrom(object)
		if err = errors.Join(err, object.Close()); err != nil {
			return nil, err
		}
	}
	return all.Bytes(), nil
}
