package concurrency_test

import (
	"cmp"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/social"
)

// A request is written as `[sender: ]METHOD /path[ body]`. The sender is a variable that has a token:
// "me" by default, and "visitor" for none. Variables are written $name. Each is made by its recipe when a
// case first uses it, and $new_name is made again for each use.
var requestSyntax = regexp.MustCompile(`^(?:(\w+): )?([A-Z|]+) (\S+) ?(.*)$`)

func parse(request string) (sender, method, path, body string) {
	m := requestSyntax.FindStringSubmatch(request)
	return cmp.Or(m[1], "me"), m[2], m[3], m[4]
}

// recipe makes a variable: its value is the member at a path in the reply to the last request.
type recipe struct {
	path     string
	requests []string
}

func from(path string, requests ...string) recipe { return recipe{path, requests} }

// thing is the value of a variable.
type thing struct{ value, token, secret string }

// scene holds the variables of one case, so that each case has its own accounts.
type scene struct {
	*cluster
	name   string
	things map[string]thing
}

// play runs a case. If it fails, the cluster's other cases still run.
func (c *cluster) play(name string, run func(*scene)) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		run(&scene{cluster: c, name: name, things: map[string]thing{}})
	}()
	<-done
}

// fail ends the case.
func (s *scene) fail(format string, args ...any) {
	s.t.Errorf("%s\n%.1500s", s.name, fmt.Sprintf(format, args...))
	runtime.Goexit()
}

func (s *scene) expand(text string) string {
	return os.Expand(text, func(name string) string { return s.get(name).value })
}

func (s *scene) get(name string) thing {
	if t, builtIn := s.builtIn(name); builtIn {
		return t
	}
	if name, isNew := strings.CutPrefix(name, "new_"); isNew {
		return s.create(name)
	}
	if _, made := s.things[name]; !made {
		s.things[name] = s.create(name)
	}
	return s.things[name]
}

// builtIn returns the variables that have no recipe.
func (s *scene) builtIn(name string) (t thing, ok bool) {
	switch name {
	case "visitor":
	case "operator":
		t.token = config.Secret{1}.OperatorToken()
	case "admin": // of the whole cluster
		if s.admin.value == "" {
			s.admin = s.create("me")
			s.given(`operator: PUT /v1/users/` + s.admin.value + `/role {"role":"admin"}`)
		}
		t = s.admin
	case "n": // differs with each use
		s.numbers++
		t.value = strconv.Itoa(firstNumber + s.numbers)
	case "smiley": // differs with each use
		s.numbers++
		t.value = string(rune('😀' + s.numbers%64))
	case "password":
		t.value = "a long password"
	case "image":
		t.value = "GIF89a\x01\x00\x01\x00\x80\x00\x00\x00\x00\x00\xff\xff\xff,\x00\x00\x00\x00\x01\x00\x01\x00\x00\x02\x02D\x01\x00;"
	case "tomorrow":
		t.value = time.Now().UTC().Add(24 * time.Hour).Truncate(24 * time.Hour).Format("2006-01-02T15:04:05.000Z")
	case "totp":
		t.value, _ = totp.GenerateCode(s.get("factor").value, time.Now())
	case "next_totp":
		t.value, _ = totp.GenerateCode(s.get("factor").value, time.Now().Add(30*time.Second))
	case "client":
		t.value = fmt.Sprintf(`"client_id":%q,"client_secret":%q`, s.get("app").value, s.get("app").secret)
	case "community": // the owner of its rows
		t.value = social.Operators
	case "push_keys":
		key, _ := ecdh.P256().GenerateKey(rand.Reader)
		t.value = `{"auth":"AAAAAAAAAAAAAAAAAAAAAA","p256dh":"` + base64.RawURLEncoding.EncodeToString(key.PublicKey().Bytes()) + `"}`
	case "mailed":
		s.eventually(func() (problem string) {
			if t.value, _ = s.mailed.Load().(string); t.value == "" {
				return "no email with a code arrived"
			}
			return ""
		})
	default:
		return t, false
	}
	return t, true
}

// create follows a recipe. It repeats a final GET until the value is there, since fan-out may derive it.
func (s *scene) create(name string) thing {
	how, known := recipes[name]
	if !known {
		s.fail("there is no recipe for $%s", name)
	}
	last := how.requests[len(how.requests)-1]
	r := s.given(how.requests...)
	if _, method, _, _ := parse(last); method == "GET" {
		s.eventually(func() string {
			if r = s.read(last); r.at(how.path) == "" {
				return fmt.Sprintf("$%s: %s", name, r)
			}
			return ""
		})
	}
	if r.at(how.path) == "" {
		s.fail("$%s: no %s in %s", name, how.path, r)
	}
	token := cmp.Or(r.at("session.token"), r.at("token"), r.at("access_token"), r.at("key"))
	return thing{r.at(how.path), token, r.at("client_secret")}
}

// prepare makes the variables of a request, and returns it ready to be sent.
func (s *scene) prepare(request string) *http.Request {
	sender, method, path, body := parse(request)
	token := s.get(sender).token
	r := httptest.NewRequest(method, s.expand(path), strings.NewReader(s.expand(body)))
	switch {
	case body == "$image":
		r.Header.Set("Content-Type", "application/octet-stream")
	case body == "" || body[0] == '{':
		r.Header.Set("Content-Type", "application/json")
	default:
		r.Header.Set("Content-Type", "text/csv")
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return r
}

// given sends requests one after another, which must succeed, and returns the last reply.
func (s *scene) given(requests ...string) (r reply) {
	for _, request := range requests {
		if r = send(s.nodes[s.numbers%clusterSize], s.prepare(request)); !r.accepted() {
			s.fail("%s: %s", request, r)
		}
		s.settle()
	}
	return r
}

func (s *scene) read(request string) reply {
	r := s.prepare(request)
	if strings.HasPrefix(r.URL.Path, "/v1/") {
		r.URL.RawQuery += "&consistency=quorum"
	}
	return send(s.nodes[0], r)
}

// race sends requests at the same moment through different nodes, with an Idempotency-Key unless that is empty.
func (s *scene) race(key string, requests ...string) []reply {
	prepared, replies := make([]*http.Request, len(requests)), make([]reply, len(requests))
	for i, request := range requests {
		if prepared[i] = s.prepare(request); key != "" {
			prepared[i].Header.Set("Idempotency-Key", key)
		}
	}
	s.atOnce(len(requests), func(i int, through *node.Node) { replies[i] = send(through, prepared[i]) })
	if slices.ContainsFunc(replies, func(r reply) bool { return r.status >= 500 }) {
		s.fail("a healthy cluster answers %.200s", replies)
	}
	return replies
}

// eventually waits until check reports no problem.
func (s *scene) eventually(check func() (problem string)) {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(100 * time.Millisecond) {
		problem := check()
		if problem == "" {
			return
		}
		if time.Now().After(deadline) {
			s.fail("%s", problem)
		}
	}
}

// reply is the answer to a request.
type reply struct {
	status int
	text   string
	json   any // for an error, just {"status":N}
}

func send(through *node.Node, r *http.Request) reply {
	w := httptest.NewRecorder()
	through.Handler().ServeHTTP(w, r)
	answer := reply{status: w.Code, text: w.Body.String()}
	switch to, err := w.Result().Location(); {
	case !answer.accepted():
		answer.json = map[string]any{"status": float64(w.Code)}
	case err == nil && to.Query().Has("code"): // OAuth's redirect
		answer.json = map[string]any{"code": to.Query().Get("code")}
	default:
		json.Unmarshal(w.Body.Bytes(), &answer.json) // it may be empty
	}
	return answer
}

func (r reply) accepted() bool { return r.status < 400 }

func (r reply) String() string { return fmt.Sprintf("%d %.700s", r.status, strings.TrimSpace(r.text)) }

// at returns the member at a path such as items.0.id, or "".
func (r reply) at(path string) string {
	v := r.json
	for name := range strings.SplitSeq(path, ".") {
		object, _ := v.(map[string]any)
		array, _ := v.([]any)
		if i, err := strconv.Atoi(name); err == nil && i < len(array) {
			v = array[i]
		} else {
			v = object[name]
		}
	}
	if v == nil {
		return ""
	}
	return fmt.Sprint(v)
}

// shows reports whether a reply contains a JSON value.
func (s *scene) shows(r reply, value string) bool {
	var want any
	if err := json.Unmarshal([]byte(s.expand(value)), &want); err != nil {
		s.fail("%s: %v", value, err)
	}
	return contains(r.json, want)
}

// contains is like equality, but objects may have further members, arrays any order, and "*" stands
// for any value.
func contains(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, member := range want {
			ok = ok && contains(object[name], member)
		}
		return ok
	case []any:
		array, ok := got.([]any)
		for _, item := range want {
			ok = ok && slices.ContainsFunc(array, func(v any) bool { return contains(v, item) })
		}
		return ok && len(array) == len(want)
	}
	return got == want || want == "*" && got != nil && got != ""
}
