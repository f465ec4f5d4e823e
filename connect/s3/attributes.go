package s3

import (
	"fmt"
	"maps"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/tags"

	"odradek/connect"
)

const tagPairs = "s3.object.tagging.key.value.pairs"

var attributeSettings = []connect.Setting{
	{Name: "s3.ssea.name", Values: []string{"AES256", "aws:kms", ""},
		Doc: "The server-side encryption. By default, that of the bucket."},
	{Name: "s3.sse.kms.key.id", Doc: "The key for aws:kms."},
	{Name: "s3.sse.customer.key", Type: connect.Password, Doc: "Your own key for AES256, in base64."},
	{Name: "s3.acl.canned", Doc: "The ACL of objects.", Values: []string{"private", "public-read",
		"public-read-write", "authenticated-read", "aws-exec-read", "bucket-owner-read",
		"bucket-owner-full-control", "log-delivery-write", ""}},
	{Name: "s3.object.tagging", Type: connect.Boolean, Default: "false",
		Doc: "Tag objects with startOffset, endOffset and recordCount."},
	{Name: tagPairs, Type: connect.List, Doc: "More tags, as KEY:VALUE."},
	{Name: "s3.object.behavior.on.tagging.error", Default: "ignore",
		Values: []string{"ignore", "fail"}, Doc: "With ignore, tags that the store rejects are omitted."},
}

// attributes are the encryption, ACL and tags of new objects.
type attributes struct {
	encryption   encrypt.ServerSide
	customerKey  encrypt.ServerSide // set if every request needs the encryption headers
	acl          string
	tags         map[string]string // nil without tagging
	tagsOptional bool
}

// newAttributes returns the attributes without the encryption, which the client has.
func newAttributes(c connect.Config) (a attributes, err error) {
	a.acl = c.String("s3.acl.canned")
	a.tagsOptional = c.String("s3.object.behavior.on.tagging.error") == "ignore"
	if c.Bool("s3.object.tagging") {
		a.tags = map[string]string{}
		for _, pair := range c.List(tagPairs) {
			key, value, found := strings.Cut(pair, ":")
			if a.tags[key] = value; !found {
				return a, invalid(tagPairs, "must list KEY:VALUE pairs")
			}
		}
		if _, err := tags.MapToObjectTags(a.tagsOf(0, 0, 0)); err != nil {
			return a, invalid(tagPairs, "must be at most 7 valid tags: "+err.Error())
		}
	}
	return a, nil
}

func (a attributes) putOptions() minio.PutObjectOptions {
	headers := map[string]string{}
	if a.acl != "" {
		headers["X-Amz-Acl"] = a.acl
	}
	return minio.PutObjectOptions{UserMetadata: headers, ServerSideEncryption: a.encryption}
}

// tagsOf returns the tags of an object with the offsets from first to last, inclusive.
func (a attributes) tagsOf(first, last int64, records int) map[string]string {
	if a.tags == nil {
		return nil
	}
	all := map[string]string{"startOffset": fmt.Sprint(first), "endOffset": fmt.Sprint(last),
		"recordCount": fmt.Sprint(records)}
	maps.Copy(all, a.tags)
	return all
}
