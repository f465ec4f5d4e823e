package api

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"odradek/schema/registry"
)

// bodies are the requests' bodies by name.
var bodies = map[string]string{
	"@string": `{"schema": "{\"type\": \"string\"}", "metadata": null, "newField": 1}`,
	"@int":    `{"schema": "\"int\""}`,
	"@long":   `{"schema": "\"long\"", "metadata": {"properties": {"major": "2"}}}`,
	"@json":   `{"schemaType": "JSON", "schema": "{\"type\":\"object\"}"}`,
	"@proto":  `{"schemaType": "PROTOBUF", "schema": "syntax = \"proto3\"; message M {}"}`,
	"@secret": avroBody(`{"type":"record","name":"S","fields":[{"name":"pin","type":"int"}]}`, ""),
	"@referrer": avroBody(`{"type":"array","items":"S"}`,
		`{"name":"S","subject":"secret-value","version":1}`),
	"@indirect": avroBody(`{"type":"map","values":"S"}`,
		`{"name":"A","subject":"pay-value","version":1}`),
	"@guess": avroBody(`{"type":"array","items":`+
		`{"type":"record","name":"S","fields":[{"name":"pin","type":"string"}]}}`, ""),
}

func avroBody(text, reference string) string {
	return `{"schema":` + strconv.Quote(text) + `,"references":[` + reference + `]}`
}

// client sends requests to a handler.
type client struct {
	t       testing.TB
	handler http.Handler
	header  http.Header
}

func newClient(t testing.TB) client {
	return client{t, New(Options{Registry: registry.NewMemory(), Hosts: []string{"sr.example"},
		HostsFlag: "--allow-host"}), http.Header{}}
}

func (c client) with(name, value string) client {
	c.header = c.header.Clone()
	c.header.Set(name, value)
	return c
}

func (c client) withNewFields() client {
	return c.with("Confluent-Accept-Unknown-Properties", "true")
}

// send takes "METHOD PATH [BODY]", where BODY can be a name in bodies.
func (c client) send(line string) *httptest.ResponseRecorder {
	words := append(strings.SplitN(line, " ", 3), "")
	if body, named := bodies[words[2]]; named {
		words[2] = body
	}
	w := httptest.NewRecorder()
	r := httptest.NewRequest(words[0], words[1], strings.NewReader(words[2]))
	if r.Header, r.Host = c.header, c.header.Get("Host"); r.Host == "" {
		r.Host = "localhost:8081"
	}
	c.handler.ServeHTTP(w, r)
	return w
}

// run checks lines of the form "REQUEST => STATUS BODY". A BODY of ~TEXT matches a part.
func (c client) run(script string) {
	c.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		request, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		status, body, _ := strings.Cut(want, " ")
		w := c.send(request)
		got := strings.ReplaceAll(w.Body.String(), "\n", "")
		part, partial := strings.CutPrefix(body, "~")
		if strconv.Itoa(w.Code) != status || got != body && !(partial && strings.Contains(got, part)) {
			c.t.Errorf("%.200s\n got %d %.500s\nwant %s", request, w.Code, got, want)
		}
	}
}

func TestSubjectsAndVersions(t *testing.T) {
	newClient(t).run(`
		GET /subjects => 200 []
		POST /subjects/a/versions @int => 200 {"id":1}
		POST /subjects/a/versions?normalize=False @long => 200 ~{"id":2,
		POST /subjects/b/versions @int => 200 {"id":1}
		POST /subjects/a/versions @string => 409 ~"error_code":409
		POST /subjects/a @int => 200 {"subject":"a","version":1,"id":1,"schema":"\"int\""}
		POST /subjects/a @string => 404 ~40403
		POST /subjects/c @string => 404 ~40401
		GET /subjects?offset=1&limit=5 => 200 ["b"]
		GET /subjects?offset=9 => 200 []
		GET /subjects?subjectPrefix=a&limit=-1 => 200 ["a"]
		GET /subjects/a/versions => 200 [1,2]
		GET /subjects/a/versions/latest/schema => 200 "long"
		GET /subjects/a/versions/-1 => 200 ~"metadata":{"properties":{"major":"2"}}
		GET /subjects/a/versions/3 => 404 ~40402
		GET /subjects/a/versions/0 => 422 ~42202
		GET /subjects/a/metadata?key=major&value=2 => 200 ~"version":2
		GET /subjects/a/metadata?key=major&value=3 => 404 ~40403
		GET /schemas?latestOnly=true&limit=1 => 200 ~[{"subject":"a","version":2,
		GET /schemas?offset=1 => 200 ~},{"subject":"b","version":1,"id":1,"schema":"\"int\""}]
		GET /schemas/ids/1 => 200 {"schema":"\"int\""}
		GET /schemas/ids/1?fetchMaxId=true => 200 {"schema":"\"int\"","maxId":2}
		GET /schemas/ids/1/schema => 200 "int"
		GET /schemas/ids/1/subjects => 200 ["a","b"]
		GET /schemas/ids/3 => 404 ~40403
		GET /schemas/ids/x => 404 ~40403
		DELETE /subjects/b?permanent=true => 404 ~40405
		DELETE /subjects/b => 200 [1]
		GET /subjects?deletedOnly=True => 200 ["b"]
		GET /schemas/ids/1/versions => 200 [{"subject":"a","version":1}]
		GET /schemas/ids/1/subjects?deleted=true => 200 ["a","b"]
		DELETE /subjects/b?permanent=yes => 400 ~use true or false
		DELETE /subjects/b?permanent=true => 200 [1]
		DELETE /subjects/a/versions/latest => 200 2
		GET /subjects/a/versions?deletedOnly=true => 200 [2]
		GET /subjects/a/versions/2?deleted=true => 200 ~"id":2
		DELETE /subjects/a/versions/2?permanent=true => 200 2`)
}

func TestCompatibilityAndSettings(t *testing.T) {
	newClient(t).run(`
		POST /subjects/a/versions @int => 200 {"id":1}
		POST /compatibility/subjects/a/versions/latest @long => 200 {"is_compatible":true}
		POST /compatibility/subjects/a/versions?verbose=true @long => 200 ~true,"messages":[]}
		POST /compatibility/subjects/a/versions/1?verbose=true @string => 200 ~false,"messages":["
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		GET /config/a => 404 ~40408
		GET /config/a?defaultToGlobal=true => 200 {"compatibilityLevel":"BACKWARD"}
		PUT /config/a {"compatibility":"none","unknown":1} => 200 {"compatibility":"NONE"}
		PUT /config/a {"compatibility":"SOME"} => 422 ~42203
		PUT /config/a null => 422 ~42203
		PUT /config/ {"compatibilityLevel":"FULL"} => 200 {"compatibility":"FULL"}
		PUT /config/b {"alias":"a"} => 200 {"alias":"a"}
		DELETE /subjects/b => 422 ~is an alias
		DELETE /subjects/b/versions/1 => 422 ~is an alias
		GET /subjects/b/versions/1 => 200 ~"subject":"a"
		DELETE /config/a => 200 {"compatibilityLevel":"NONE"}
		GET /mode/a => 404 ~40409
		PUT /mode {"mode":"IMPORT"} => 422 ~42205
		PUT /mode?force=True {"mode":"import"} => 200 {"mode":"IMPORT"}
		POST /subjects/c/versions {"schema":"\"long\"","id":70,"version":7} => 200 {"id":70}
		GET /subjects/c/versions => 200 [7]
		DELETE /mode => 200 {"mode":"IMPORT"}
		GET /mode/a?defaultToGlobal=true => 200 {"mode":"READWRITE"}`)
}

func TestFormatsAndReferences(t *testing.T) {
	c := newClient(t)
	c.run(`
		POST /subjects/p/versions @proto => 200 {"id":1}
		GET /schemas/ids/1?format=serialized => 200 ~{"schemaType":"PROTOBUF","schema":"CgdkZWZhdWx0
		GET /subjects/p/versions/1/schema?format=serialized => 200 ~CgdkZWZhdWx0
		GET /schemas/ids/1?format=ignore_extensions => 422 ~not supported
		POST /subjects/j/versions @json => 200 {"id":2}
		GET /schemas/ids/2?format=serialized => 200 ~"schema":"{\"type\":\"object\"}"}
		POST /subjects/r/versions @referrer => 422 ~42201
		POST /subjects/secret-value/versions @secret => 200 {"id":3}
		POST /subjects/r/versions @referrer => 200 {"id":4}
		GET /schemas/ids/4/schema?format=resolved => 200 ~"pin"
		GET /subjects/secret-value/versions/1/referencedby => 200 [4]
		DELETE /subjects/secret-value => 422 ~42206`)
	c = c.withNewFields()
	_, rest, _ := strings.Cut(c.send("POST /subjects/j/versions @json").Body.String(), `"guid":"`)
	c.run(strings.ReplaceAll(`
		GET /schemas/ids/2 => 200 ~"guid":"GUID"
		GET /schemas/guids/GUID/ids => 200 [{"context":".","id":2}]
		DELETE /subjects/j => 200 [1]
		GET /subjects/j/versions/1?deleted=true => 200 ~"deleted":true
		GET /schemas/guids/GUID => 200 ~"schemaType":"JSON"`, "GUID", rest[:36]))
}

func TestContexts(t *testing.T) {
	newClient(t).run(`
		POST /subjects/a/versions @int => 200 {"id":1}
		POST /contexts/dev/subjects/a/versions @string => 200 {"id":1}
		GET /contexts => 200 [".",".dev"]
		GET /subjects => 200 [":.dev:a","a"]
		GET /contexts/.dev/subjects => 200 [":.dev:a"]
		GET /contexts/./subjects => 200 ["a"]
		GET /contexts/:.dev:/schemas/ids/1/schema => 200 "string"
		GET /contexts/.dev/schemas/ids/1/schema?subject=other => 200 "string"
		GET /schemas/ids/1/schema?subject=:.dev: => 200 "string"
		GET /schemas/ids/1/schema => 200 "int"
		GET /contexts/.dev/subjects/:.dev:a/versions => 200 [1]
		PUT /contexts/.dev/config {"compatibility":"NONE"} => 200 {"compatibility":"NONE"}
		GET /config/:.dev: => 200 {"compatibilityLevel":"NONE"}
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		DELETE /contexts/.dev => 422 ~42211
		DELETE /contexts/.empty => 204`)
}

func TestPathsAndBadRequests(t *testing.T) {
	newClient(t).run(`
		POST /subjects/dir%2F{a}+b.proto/versions @int => 200 {"id":1}
		POST /subjects/%2E%2E/versions @int => 200 {"id":1}
		GET //subjects/ => 200 ["..","dir/{a}+b.proto"]
		GET /subjects/../versions => 200 [1]
		GET /subjects/dir/a/versions => 404 ~{"error_code":404,
		DELETE /subjects//versions => 404 ~{"error_code":404,
		DELETE /subjects/ => 405 ~{"error_code":405,
		GET / => 200 {}
		GET /schemas/types => 200 ["JSON","PROTOBUF","AVRO"]
		GET /associations/resources/-/orders?resourceType=topic => 200 []
		GET /subjects?limit=all => 400 ~invalid limit
		GET /subjects?offset=-1 => 400 ~invalid offset
		POST /subjects/a/versions => 400 ~not valid JSON
		POST /subjects/a/versions [] => 400 ~must be a JSON object
		POST /subjects/a/versions {"type":"string"} => 422 ~has no schema
		POST /subjects/a/versions {"schema":{"type":"string"}} => 400 ~must be a string
		POST /subjects/a/versions {"schema":"` + "\xff" + `"} => 400 ~not UTF-8
		POST /subjects/a/versions ` + strings.Repeat(" ", bodyBytesMax) + `{} => 413 ~"error_code":413
		GET /readyz => 200 {}
		GET /metrics => 200 ~odradek_registry_requests_total{status="400"} 6`)
}

func TestBrowsersOfOtherSites(t *testing.T) {
	c := newClient(t)
	c.with("Origin", "http://other.example").run(`PUT /mode {"mode":"READONLY"} => 403 ~other web`)
	c.with("Sec-Fetch-Site", "cross-site").run(`GET /subjects => 403 ~other web sites`)
	c.with("Host", "other.example:8081").run(`
		GET /subjects => 421 ~pass it to --allow-host
		GET /healthz => 200 {}`)
	c.with("Host", "SR.example:8081").run(`GET /mode => 200 {"mode":"READWRITE"}`)
}

func TestBusyHandlerStillServesIDs(t *testing.T) {
	c := newClient(t)
	c.run(`POST /subjects/a/versions @int => 200 {"id":1}`)
	for h := c.handler.(*Handler); len(h.requests) < requestsMax; {
		h.requests <- struct{}{}
	}
	c.run(`GET /schemas/ids/1/schema => 200 "int"`)
}

func FuzzEveryFailureIsJSON(f *testing.F) {
	f.Add(uint8(0), "/contexts/.a/schemas/ids/1?format=resolved&limit=0", "")
	f.Add(uint8(1), "/compatibility/subjects/a/versions/-1", bodies["@referrer"])
	f.Add(uint8(2), "/config/:.:%00", `{"alias":1}`)
	f.Fuzz(func(t *testing.T, method uint8, target, body string) {
		u, err := url.ParseRequestURI(target)
		if err != nil {
			return
		}
		c := newClient(t)
		c.run(`POST /subjects/a/versions @int => 200 {"id":1}`)
		w, r := httptest.NewRecorder(), httptest.NewRequest(
			[]string{"GET", "POST", "PUT", "DELETE"}[method%4], "/", strings.NewReader(body))
		r.URL, r.Host = u, "localhost"
		c.handler.ServeHTTP(w, r)
		var failure struct{ Message string }
		if w.Code >= 500 ||
			w.Code >= 300 && (json.Unmarshal(w.Body.Bytes(), &failure) != nil || failure.Message == "") {
			t.Errorf("got %d %s", w.Code, w.Body)
		}
	})
}

func TestRegistrationReturnsInheritedRules(t *testing.T) {
	newClient(t).run(`
		POST /subjects/a/versions {"ruleSet":{}} => 422 ~42201
		POST /subjects/a/versions {"schema":"\"bytes\"","propagateSchemaTags":true} => 200 {"id":1}
		POST /subjects/a/versions {"ruleSet":{"domainRules":[{}]}} => 200 ~"schema":"\"bytes\""
		POST /subjects/a/versions @string => 200 ~: \"string\"}","ruleSet":{"domainRules":[{}]}}
		POST /subjects/a/versions {"schema":"\"bytes\"","schemaTagsToAdd":[{}]} => 422 ~not supported
		PUT /mode?highestId=9 {"mode":"READWRITE"} => 422 ~IMPORT`)
}

func TestSearchByAnEncryptedPropertyFails(t *testing.T) {
	newClient(t).run(`
		PUT /mode {"mode":"IMPORT"} => 200 ~IMPORT
		POST /subjects/s/versions {"id":1,"schema":"\"int\"","metadata":{"sensitive":["pin"],` +
		`"properties":{"__enc__":"true","a":"1","pin":"Q0lQSEVS"}}} => 200 ~odradek:undecrypted
		GET /subjects/s/metadata?key=a&value=1 => 200 ~odradek:undecrypted
		GET /subjects/s/metadata?key=pin&value=1234 => 422 ~encrypted
		GET /subjects/s/metadata?key=pin&value=1234&key=a&value=2 => 404 ~no version`)
}
