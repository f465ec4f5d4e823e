package deploy

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/dev/testkit/suite"
)

func TestChartConnectsToTheBucket(t *testing.T) {
	needTools(t)
	backend := s3mem.New()
	suite.NoError(t, backend.CreateBucket("bucket"))
	s3, authorization := gofakes3.New(backend).Server(), atomic.Value{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		authorization.Store(r.Header.Get("Authorization"))
		s3.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)

	r := render(t, "--set", "replicas=1,voters=1,tieredStorage.url=s3://bucket/logs,"+
		"tieredStorage.endpoint=http://s3:9000,tieredStorage.region=north,tieredStorage.secretName=keys")
	r["Secret/keys"] = manifest{
		Data: map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}}
	c := newCluster(t)
	c.addresses["s3:9000"] = strings.TrimPrefix(server.URL, "http://")
	r.apply(c)
	c.startAll()
	c.nodes[0].shell("odradek topics create orders --if-not-exists -c remote.storage.enable=true")
	eventually(t, func() error {
		_, err := backend.HeadObject("bucket", "logs/cluster")
		return err
	})
	expectText(t, authorization.Load().(string), "Credential=id/", "/north/s3/")
}
