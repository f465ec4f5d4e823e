package s3client

import (
	"context"
	"encoding/xml"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// DetectMissing returns the error of a request for an object, or NoSuchKey if the request was
// denied and a listing shows that the object does not exist. S3 can deny the request for a missing
// object if the policy allows listings only below a prefix.
func DetectMissing(ctx context.Context, client *minio.Core, bucket, key string, err error) error {
	if Response(err).Code != minio.AccessDenied {
		return err
	}
	for listed := range client.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{Prefix: key}) {
		if listed.Err != nil || listed.Key == key {
			return err
		}
	}
	if ctx.Err() != nil { // a cancelled listing ends without an error
		return err
	}
	return minio.ErrorResponse{XMLName: xml.Name{Local: "Error"}, StatusCode: http.StatusNotFound,
		Code: minio.NoSuchKey, Message: "The key does not exist."}
}
