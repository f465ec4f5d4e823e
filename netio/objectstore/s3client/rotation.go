package s3client

import (
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// rereadInterval is how long requests use the keys of a file before one reads it again.
const rereadInterval = time.Second

// rotatingKeys provides the keys in a file that another program renews. credentials.Credentials
// serializes its calls.
type rotatingKeys struct {
	read   func() (credentials.Value, error)
	keys   credentials.Value
	readAt time.Time
}

// IsExpired implements credentials.Provider.
func (r *rotatingKeys) IsExpired() bool { return time.Since(r.readAt) >= rereadInterval }

// Retrieve implements credentials.Provider. It keeps the last keys while the file is missing or
// incomplete, as it may be during a renewal.
func (r *rotatingKeys) Retrieve() (credentials.Value, error) {
	if keys, err := r.read(); err == nil {
		r.keys = keys
	}
	r.readAt = time.Now()
	return r.keys, nil
}

// RetrieveWithCredContext implements credentials.Provider.
func (r *rotatingKeys) RetrieveWithCredContext(*credentials.CredContext) (
	credentials.Value, error) {
	return r.Retrieve()
}
